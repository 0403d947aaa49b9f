apiVersion: v2
name: mesh
description: Small language models that answer as one, behind an OpenAI-compatible API, under rules that people control.
type: application
version: 1.2.0
kubeVersion: ">=1.27.0-0"
