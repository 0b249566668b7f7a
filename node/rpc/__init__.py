"""A node's gRPC services and its connections to its peers."""
