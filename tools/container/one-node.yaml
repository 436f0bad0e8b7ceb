# One node. Make the image with tools/image, choose the root user's keys, and start it:
#
#   DUNLIN_ROOT_ACCESS_KEY=… DUNLIN_ROOT_SECRET_KEY=… docker compose -f tools/container/one-node.yaml up
name: dunlin

services:
  dunlin:
    image: localhost/dunlin
    environment:
      DUNLIN_ROOT_ACCESS_KEY: ${DUNLIN_ROOT_ACCESS_KEY:?choose an access key}
      DUNLIN_ROOT_SECRET_KEY: ${DUNLIN_ROOT_SECRET_KEY:?choose a secret key}
      DUNLIN_BUCKETS: first
    ports:
      - 127.0.0.1:9000:9000  # S3
      - 127.0.0.1:9001:9001  # console
    volumes:
      - data:/data
    read_only: true
    cap_drop: [ALL]
    restart: unless-stopped
    stop_grace_period: 20s

volumes:
  data:
