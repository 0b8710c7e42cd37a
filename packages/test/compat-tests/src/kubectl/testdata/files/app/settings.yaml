apiVersion: v1
kind: ConfigMap
metadata:
  name: settings
  annotations:
    "10": "yes"
    "9": ""
    a_b: "1.0"
    aB: "a: b"
    a10: "12:30"
    a2: "2026-01-01"
    block: "one\n\n  two\n"
    indented: " one\ntwo"
    escaped: "tab\there, then é and 😀 and enough  further words to go beyond the end  of  the first line of output"
    long: "a plain text that is long enough to be folded, because it passes the eightieth column of the line, and then also passes the limit of describe"
    quoted: "'single' quotes: a text that is long enough to be folded, because it passes the eightieth column"
data: { log-level: debug }
