apiVersion: v2
name: notes
description: What a chart depends on
version: 0.1.0
