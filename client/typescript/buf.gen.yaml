version: v2
clean: true
inputs:
  - directory: ../../proto
    paths:
      - ../../proto/src/main/protobuf/varve/v1
plugins:
  - local: protoc-gen-ts_proto
    out: src/generated
    strategy: all
    opt:
      - forceLong=bigint
      - useDate=false
      - useOptionals=messages
      - outputServices=grpc-js
      - outputClientImpl=false
      - outputJsonMethods=false
      - useExactTypes=false
      - importSuffix=.js
      - enumsAsLiterals=true
      - comments=false
