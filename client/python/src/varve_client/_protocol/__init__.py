"""The gRPC API's messages and methods."""
