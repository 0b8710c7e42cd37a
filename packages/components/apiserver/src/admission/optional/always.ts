// Names that old configurations still have. Source: plugin/pkg/admission/{admit,deny}.

import type { AdmissionPlugin } from "../ports.js";
import { forbid } from "../refusal.js";

export const alwaysAdmit: AdmissionPlugin = { name: "AlwaysAdmit", handles: () => false };

export const alwaysDeny: AdmissionPlugin = {
  name: "AlwaysDeny",
  handles: () => true,
  admit: (write) => {
    throw forbid(write, "admission control is denying all modifications");
  },
};
