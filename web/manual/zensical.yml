# Zensical's settings. orchestrator/course/manual adds the navigation, from docs/index.md.
site_name: Paxos Lab manual
# A page stays in its source's folder, so that the relative URLs in <picture> stay valid.
use_directory_urls: false
extra_css:
  - manual.css
  - search/search.css
extra_javascript:
  - path: search/search_dialog.js
    type: module

theme:
  custom_dir: overrides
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
  - redirects:
      # Courses link to the published pages, so the address of a removed page stays valid.
      redirect_maps:
        how-to/teach-multi-paxos.md: how-to/teach-a-class.md
  - search:
      # The search must not match a question's function words, and the theme must not highlight
      # them. So the default separators are followed by these words, a line for each class:
      # articles, question words, pronouns, auxiliary verbs, prepositions and conjunctions.
      # "what if", "Why?" and flags such as "--at" are names in the lab.
      separator: "[\\s\\-_,:!?=\\[\\]()\\\\\"`/]+|\\.(?!\\d)|(?<!--)\\b(?:\
        [Aa]n?|[Tt]he|[Tt]h(?:is|at|ese|ose)|\
        [Hh]ow|[Ww]hat(?![ -]if)|[Ww]hy(?= (?:is|are|do|can|must|should))|[Ww]h(?:en|ere|ich|o)|\
        [Ii]|me|my|[Ww]e|our|[Yy]our?|[Ii]ts?|[Tt]he(?:y|m|ir|re)|\
        am|[Ii]s|[Aa]re|[Ww]as|[Ww]ere|be(?:en)?|[Dd]o(?:es)?|[Dd]id|[Hh]a(?:s|ve)|\
        [Cc]an|[Cc]ould|[Mm]ay|[Mm]ust|[Ss]hould|[Ww]ill|[Ww]ould|\
        about|as|at|between|by|for|from|in|into|of|on|to|with|\
        and|but|(?<![Ww]hat[ -])if|or|than)\\b"

markdown_extensions:
  - sane_lists
  - tables
  - toc:
      permalink: true
      # This gives each heading the anchor that it has on GitHub.
      slugify: !!python/object/apply:pymdownx.slugs.slugify { kwds: { case: lower } }
  - pymdownx.highlight:
      # manual.css needs these to tell a command from its output.
      line_spans: __span
      pygments_lang_class: true
  - pymdownx.superfences:
      custom_fences:
        - name: mermaid
          class: mermaid
          format: !!python/name:pymdownx.superfences.fence_code_format
