apiVersion: v2
name: shop
description: What most charts have - a Deployment, a Service, a disruption budget, hooks, a test, a kind of its own and a chart it depends on
version: 0.1.0
appVersion: "1"
