// The resources of releases after the default one. Only an API server process emulates those, so they need not run in a browser.
import type { ResourceDeclaration } from "@lenj/apimachinery";
import { clusterTrustBundle } from "./certificates/v1/cluster-trust-bundle/index.js";
import { deviceTaintRule } from "./resource/v1/device-taint-rule/index.js";
import { storageVersionMigration } from "./storagemigration/v1/storage-version-migration/index.js";

const all: readonly object[] = [clusterTrustBundle, deviceTaintRule, storageVersionMigration];

export const laterResources = all as readonly ResourceDeclaration[];
