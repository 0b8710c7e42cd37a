// Names that old configurations still have. Source: plugin/pkg/admission/{admit,deny}.
import { newForbidden } from "@lenj/apimachinery";
import type { AdmissionPlugin } from "../ports.js";

export const alwaysAdmit: AdmissionPlugin = { name: "AlwaysAdmit", handles: () => false };

export const alwaysDeny: AdmissionPlugin = {
  name: "AlwaysDeny",
  handles: () => true,
  validate: ({ resource, name }) => {
    throw newForbidden(resource, name, "admission control is denying all modifications");
  },
};
