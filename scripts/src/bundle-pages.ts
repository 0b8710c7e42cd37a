// Ends a build: bundles the dashboard's page.
import { bundleDashboard } from "./package/pages.js";

await bundleDashboard();
