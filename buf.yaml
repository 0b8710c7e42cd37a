version: v2
modules:
  - path: proto
lint:
  use: [MINIMAL]
  # Folders follow what belongs together; package names are upstream's.
  except: [PACKAGE_DIRECTORY_MATCH, PACKAGE_SAME_DIRECTORY, DIRECTORY_SAME_PACKAGE]
# Against proto/lenj/released.binpb: clients that were built with it go on working. `npm run release` writes it.
breaking:
  use: [FILE]
  # Earlier releases lacked some options for Go and Java. scripts/src/verify-java-options.ts checks the Java options.
  except: [FILE_SAME_GO_PACKAGE, FILE_SAME_JAVA_PACKAGE, FILE_SAME_JAVA_MULTIPLE_FILES, FILE_SAME_JAVA_OUTER_CLASSNAME]
