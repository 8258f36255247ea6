// Fuzzes the service labels that configure policies. The next run of an accepted schedule must be in the
// future.
#include "swarm/spec/policies.h"
#include "fuzz.h"

using namespace panal;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string text(as_text(data, size));
  ServiceSpec spec;
  spec.task.limits.memory_bytes = 1;
  spec.ports = {{"", "tcp", PublishMode::kIngress, 80, 0}};
  for (const auto mode : {ServiceMode::kReplicated, ServiceMode::kReplicatedJob})
    for (const char* label : {"panal.rebalance", "panal.autoscale", "panal.schedule", "panal.follow-tag"}) {
      spec.mode = mode;
      spec.labels = {{label, text}};
      const auto parsed = parse_policies(spec);
      if (!parsed || !parsed->schedule) continue;
      const WallTime now(std::chrono::hours(500'000));
      const auto next = parsed->schedule->cron.next(now);
      MUST(next && *next > now);
    }
  return 0;
}
