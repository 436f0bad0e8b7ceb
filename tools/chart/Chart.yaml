apiVersion: v2
name: dunlin
description: A distributed S3 object store and NFS file service
type: application
version: 1.0.0
kubeVersion: ">=1.30.0-0"
