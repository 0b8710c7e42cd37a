title: Experiments
codes:
  slow-pattern:
    example: 'the pattern ^(a+)+$ took over 1 s on the output "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa!". Remove nested repetitions from it.'
    meaning: >-
      The `body` or `output` of a check is a regular expression that backtracks too much. The load stands still while a pattern is matched, so Lenj stops it after a second
      and does not try it again. The run cannot pass. The playground has no such limit.
    remedy: Rewrite the pattern so that each character can match in only one way, as `^a+$` does.
