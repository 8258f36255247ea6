#include "api/metrics/problem_metrics.h"

namespace panal {

// The message is no label, because each change of it would start a new series and reset an alert.
static MetricLabels problem_labels(const Problem& problem) {
  return {
      {"kind", problem.kind}, {"object", problem.object}, {"check", problem.check}, {"node", problem.node}};
}

void write_problem_metrics(Exposition& out, const DoctorReport& report) {
  out.gauge("panal_problems", "Number of problems that panal doctor lists.",
            static_cast<double>(report.problems.size()));
  out.metric("panal_problem", MetricType::kGauge, "1 for each problem that panal doctor lists.");
  for (const Problem& problem : report.problems) out.sample(1, problem_labels(problem));
  out.metric("panal_problem_start_timestamp_seconds", MetricType::kGauge,
             "Unix time at which the problem began.");
  for (const Problem& problem : report.problems)
    out.sample(to_timestamp(problem.since), problem_labels(problem));
}

}  // namespace panal
