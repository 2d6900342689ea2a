---
namespace: malachi
name: kit
version: 2.1.0
readme: README.md
authors:
  - The malachi-kit maintainers
description: Find and repair corrupt segment files in a Malachi cluster, one host at a time
license:
  - MIT
repository: https://github.com/OWNER/malachi-kit
tags:
  - database
  - storage
dependencies: {}
