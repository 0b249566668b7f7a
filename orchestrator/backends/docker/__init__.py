"""The backend that runs each node in a Docker container."""
