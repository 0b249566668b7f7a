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
        explanation/model-checker.md: how-to/model-check-and-fuzz.md
        how-to/add-and-remove-nodes.md: how-to/operate-a-service.md
        how-to/back-up-a-cluster.md: how-to/manage-disks-and-voters.md
        how-to/back-up-a-service.md: how-to/operate-a-service.md
        how-to/change-the-voters.md: how-to/manage-disks-and-voters.md
        how-to/deploy-a-service.md: how-to/operate-a-service.md
        how-to/fuzz.md: how-to/model-check-and-fuzz.md
        how-to/inject-faults-from-the-terminal.md: how-to/run-a-cluster.md
        how-to/inject-faults-in-the-web-ui.md: how-to/use-the-web-ui.md
        how-to/model-check.md: how-to/model-check-and-fuzz.md
        how-to/recover-a-node.md: how-to/manage-disks-and-voters.md
        how-to/replace-a-node.md: how-to/manage-disks-and-voters.md
        how-to/run-a-multi-paxos-cluster.md: how-to/run-a-cluster.md
        how-to/use-docker-only.md: how-to/install.md
        how-to/use-several-machines.md: how-to/model-check-and-fuzz.md
        how-to/use-the-library.md: how-to/replicate-a-service.md
        how-to/watch-a-run.md: how-to/use-the-web-ui.md
        how-to/what-if.md: how-to/model-check-and-fuzz.md
        internals/benchmarks.md: explanation/performance.md
        internals/checker.md: internals/verification.md
        internals/fuzzer.md: internals/verification.md
        internals/harness.md: internals/harness-and-web.md
        internals/model-checker.md: internals/verification.md
        internals/multi-paxos.md: internals/protocol-and-storage.md
        internals/node.md: internals/protocol-and-storage.md
        internals/protocol.md: internals/protocol-and-storage.md
        internals/storage.md: internals/protocol-and-storage.md
        internals/trials.md: internals/verification.md
        internals/web.md: internals/harness-and-web.md
        reference/classes.md: tutorial/your-own-paxos.md
        reference/clusters.md: how-to/run-a-cluster.md
        reference/disk-format.md: reference/stored-formats.md
        reference/grading.md: how-to/grade-submissions.md
        reference/multi-paxos-node.md: reference/etcd-api.md
        reference/recipes.md: reference/stored-formats.md
        reference/try-kv.md: how-to/test-your-store.md
        reference/try.md: how-to/test-your-implementation.md
        reference/verdict-format.md: reference/stored-formats.md
        reference/web-ui.md: how-to/use-the-web-ui.md
        tutorial/locks.md: tutorial/replicated-store.md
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
