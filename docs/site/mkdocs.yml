site_name: Varve
docs_dir: ..
site_dir: ../../target/manual
use_directory_urls: false
# The assets are the theme's.
exclude_docs: |
  *
  !/*.md
  !/images/*
  !/site/search.js
  !/site/style.css
  !/assets/**
  !/examples/*/README.md
hooks: [hooks.py]
extra_css: [site/style.css]
extra_javascript: [site/search.js]

theme:
  name: material
  font: false # The default fonts come from another host.
  features: [content.code.copy, navigation.footer, navigation.prune, navigation.tabs, navigation.sections, toc.integrate]
  palette:
    primary: blue grey

plugins:
  - search:
      # Also splits at punctuation, so that names in code are found.
      separator: '[\s\-.,:;=/()\[\]{}"]+'

# hooks.py puts the sections of README.md before these.
nav:
  - Java API: api/java/index.html
  - TypeScript API: api/varve-client/index.html
  - varve-local API: api/varve-local/index.html
  - Python API: api/python/index.html

validation:
  nav:
    omitted_files: warn
    not_found: ignore # The API references are built later, and then all links are checked.
