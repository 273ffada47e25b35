apiVersion: v2
name: karasu
description: Sizes and tunes recurring Spark jobs from their event logs.
type: application
version: 0.17.0
appVersion: "0.17.0"
kubeVersion: ">=1.26.0-0"
