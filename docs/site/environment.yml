channels: [conda-forge]
dependencies:
  - mkdocs=1.6
  - mkdocs-material=9
  - mdit-py-plugins
  - lychee
  - sphinx
  - furo
  # Sphinx imports the Python client.
  - grpcio
  - protobuf
  - pytest
  - opentelemetry-api
