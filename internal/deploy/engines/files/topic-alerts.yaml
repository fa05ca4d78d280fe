      - alert: SfcTopicNotConsumed
        expr: |
          count by (job, namespace, topic) (sfc_topic_state{job="{{name}}", state=~"failing|stopped"})
            or (count by (job, namespace, topic) (sfc_topic_state{job="{{name}}"})
              unless count by (job, namespace, topic) (sfc_topic_state{job="{{name}}", state="consuming"}))
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: A topic is stopped or held, or some of its records keep failing. Run sfc topics.
      - alert: SfcTopicLagGrows
        expr: max by (job, namespace, topic) (sfc_topic_lag_records{job="{{name}}"} > 1000 and deriv(sfc_topic_lag_records{job="{{name}}"}[10m]) > 1)
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: Records arrive faster than they are consumed. Run sfc topics.
      - alert: SfcDeadLetters
        expr: sum by (job, namespace, topic) (increase(sfc_topic_dead_letters_total{job="{{name}}"}[15m])) > 0
        labels: {severity: warning}
        annotations:
          summary: Records have failed, and have had no effect. sfc topics names the topic that has them.
