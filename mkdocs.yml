site_name: labctl
site_description: A real high-availability cluster lab from one command
strict: true
hooks: [ci/generate/manual.py] # makes the navigation from docs/README.md, and the course's book from the exercises

# The site loads nothing from third parties: no web fonts, and no repo_url, for which the theme calls GitHub's API.
theme:
  name: material
  font: false
  features:
    - content.code.copy
    - content.tabs.link
    - navigation.footer
    - navigation.indexes
    - navigation.prune # otherwise every page would list every page of both books
    - search.highlight
  palette:
    - media: "(prefers-color-scheme: light)"
      scheme: default
    - media: "(prefers-color-scheme: dark)"
      scheme: slate

extra:
  source_url: !ENV [MANUAL_SOURCE_URL, ""] # the address of the repository's files, for links that leave docs/

markdown_extensions:
  - pymdownx.superfences
  - pymdownx.tabbed: {alternate_style: true}
  - toc:
      permalink: true
      slugify: !!python/object/apply:pymdownx.slugs.slugify {kwds: {case: lower}} # GitHub's anchors

validation:
  omitted_files: warn
  absolute_links: warn
  unrecognized_links: warn
  anchors: warn
