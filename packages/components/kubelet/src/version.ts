/** The version that the kubelet reports unless it emulates another one. */
export { kubernetesVersion as kubeletVersion } from "@lenj/base";
