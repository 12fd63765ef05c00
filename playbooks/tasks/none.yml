---
# The default of an optional task file. Unlike a skipped include, importing it costs no fork on each host.
[]
