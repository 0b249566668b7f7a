# Zensical's settings. orchestrator/web/_manual adds the navigation, from docs/index.md.
site_name: Paxos Lab manual
# A page stays in its source's folder, so that the relative URLs in <picture> stay valid.
use_directory_urls: false

theme:
  # The default fonts come from another host.
  font: false
  favicon: icon.svg
  logo: icon.svg
  features:
    - content.code.copy
    - navigation.indexes
    - search.highlight
  # There is no switch, because the pictures can follow only the system's setting.
  palette:
    - media: "(prefers-color-scheme)"
    - media: "(prefers-color-scheme: light)"
      scheme: default
    - media: "(prefers-color-scheme: dark)"
      scheme: slate

plugins:
  - search:
      # The default separators, and the most common words of a question. The search has no stop
      # words, so it would otherwise answer "how do I ..." with any heading that starts with "How".
      separator: '[\s\-_,:!?=\[\]()\\"`/]+|\.(?!\d)|\b(?:[Aa]n?|[Tt]he|[Hh]ow|[Ww]hat(?![ -]if)|[Ii][st]?|[Aa]re|[Dd]o(?:es)?|[Cc]an|my|on|to|from)\b'

markdown_extensions:
  - sane_lists
  - tables
  - toc:
      permalink: true
      # This gives each heading the anchor that it has on GitHub.
      slugify: !!python/object/apply:pymdownx.slugs.slugify { kwds: { case: lower } }
  - pymdownx.highlight
  - pymdownx.superfences:
      custom_fences:
        - name: mermaid
          class: mermaid
          format: !!python/name:pymdownx.superfences.fence_code_format
