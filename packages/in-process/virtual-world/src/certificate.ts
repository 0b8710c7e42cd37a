/** A well-formed certificate that expires before virtual time begins. */
export const certificate = `-----BEGIN CERTIFICATE-----
MIHPMIGCAgEBMAUGAytlcDAUMRIwEAYDVQQDDAlzaW11bGF0b3IwHhcNMDAwMTAx
MDAwMDAwWhcNMDEwMTAxMDAwMDAwWjAUMRIwEAYDVQQDDAlzaW11bGF0b3IwKjAF
BgMrZXADIQDcNkeWLVm2qeEK7x/YMhUo9PpBODGARfkT6vKiYKAZpDAFBgMrZXAD
QQARK+ee9rNmOpWUq62FoF11ZANkwyUpePpIbbAwK9NwCSD4iagl+m0PZanrsSlD
fAK7NePu7tpEYPHE58BssLoL
-----END CERTIFICATE-----
`;
