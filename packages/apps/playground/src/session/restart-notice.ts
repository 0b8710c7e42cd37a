export const restartNotice = "The cluster continues from a checkpoint, so its control plane and kubelets have restarted.";
