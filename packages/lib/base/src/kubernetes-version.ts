/** The release whose API is served: what every component says of itself. */
export const kubernetesRelease = "1.36";
export const kubernetesVersion = `v${kubernetesRelease}.0`;

/** `User-Agent` of a component: clients and audit logs know it by this. */
export const componentAgent = (component: string): string => `${component}/${kubernetesVersion}`;
