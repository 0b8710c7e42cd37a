/** The version that the kubelet reports in the Node status and in its user agent. */
export { kubernetesVersion as kubeletVersion } from "@lenj/base";
