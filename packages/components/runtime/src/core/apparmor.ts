// Which AppArmor profile a container runs under, and the runtime's default one. Pure.
// Source: apparmor.d(5). Unlike containerd's, the default is only for containers that ask for it.
import type { SecurityProfile } from "@lenj/proto/cri";

const runtimeDefault = 0;
const unconfined = 1;

export const defaultAppArmorName = "lenj-default";

/** Undefined: none. */
export function appArmorProfileOf(wanted: SecurityProfile | undefined): string | undefined {
  if (wanted === undefined || wanted.profileType === unconfined) return undefined;
  return wanted.profileType === runtimeDefault ? defaultAppArmorName : wanted.localhostRef.replace(/^localhost\//, "");
}

/** Allows whatever the capabilities allow, except mounting, changing host settings and accessing processes under other profiles. */
export const defaultAppArmorText = `profile ${defaultAppArmorName} flags=(attach_disconnected,mediate_deleted) {
  file,
  network,
  capability,
  umount,
  signal (receive),
  signal (send) peer=${defaultAppArmorName},
  ptrace (readby,tracedby),
  ptrace (read,trace) peer=${defaultAppArmorName},
  deny mount,
  deny /proc/* w,
  deny /proc/{sysrq-trigger,kcore} rwklx,
  deny /proc/{acpi,bus,driver,fs,irq,scsi}/** w,
  deny /proc/sys/{abi,debug,dev,fs,kernel,user,vm}/** w,
  deny /sys/{block,bus,class,devices,kernel,module,power}/** wklx,
  deny /sys/{firmware,kernel/security,devices/virtual/powercap}/** rwklx,
}
`;
