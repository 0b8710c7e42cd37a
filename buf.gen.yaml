# Wire types of etcd, Raft, CRI, KMS, node plugins and lenj.api. The Kubernetes types come from our own generator (JSON form).
version: v2
plugins:
  - local: [node, node_modules/ts-proto/protoc-gen-ts_proto]
    out: packages/lib/proto/src/gen/wire
    strategy: all
    opt:
      - outputServices=grpc-js
      - env=node
      - esModuleInterop=true
      # Its Exact<> type does not compile with TypeScript 7, and is in the published declarations.
      - useExactTypes=false
      - importSuffix=.js
      - forceLong=bigint
      - useJsTypeOverride=true
      - oneof=unions-value
      - useOptionals=messages
      - useDate=false
      - unrecognizedEnum=false
      - outputJsonMethods=false
      - exportCommonSymbols=false
      - outputIndex=true
      - annotateFilesWithVersion=false
inputs:
  - directory: proto
    paths: [proto/etcd, proto/raft, proto/calls, proto/cri, proto/lenj/api, proto/lenj/lab, proto/supervisor, proto/lenj/typed, proto/grpc/reflection, proto/kms, proto/otlp, proto/plugins]
