// What a service may ask of the swarm beyond Docker's fields. Its labels say it, so that every client can:
//
//   panal.rebalance=yes after=1m
//   panal.autoscale=2..10 cpu=70% memory=80% requests=50 connections=50 up=30s down=5m
//   panal.schedule=0 3 * * * zone=Europe/Madrid running=skip
//   panal.follow-tag=every=10m window=02:00-04:00 zone=Europe/Madrid
#pragma once
#include "store/store.h"
#include "swarm/spec/cron.h"

namespace panal {

constexpr const char *kRebalanceLabel = "panal.rebalance", *kAutoscaleLabel = "panal.autoscale",
                     *kScheduleLabel = "panal.schedule", *kFollowTagLabel = "panal.follow-tag";

const std::vector<std::string>& policy_labels();

/// Its tasks are spread again, one at a time.
struct RebalancePolicy {
  Duration stable_for =
      30s;  // that a node has been there and as it is: one that comes and goes is none to move to
};

/// Each measure is a mean over the tasks; the one that asks for most decides.
struct AutoscalePolicy {
  uint64_t min_replicas = 1, max_replicas = 1;
  std::optional<double> cpu, memory;                       // of what a task may have: 0.7
  std::optional<double> requests;                          // answered a second, by each task
  std::optional<double> connections;                       // new ones a second, to each task
  Duration scale_up_delay = 30s, scale_down_delay = 5min;  // after a change, before the next one
};

/// What happens when a job's moment comes and its last run has not ended.
enum class ConcurrencyPolicy { kSkip, kWait, kReplace };

struct JobSchedule {
  Cron cron;
  ConcurrencyPolicy concurrency = ConcurrencyPolicy::kSkip;
};

/// Its tag's image is looked up again and again, and a new one is rolled out.
struct FollowTagPolicy {
  Duration interval = 10min;
  std::optional<Cron> window_start;  // a window in which updates may begin; none: always
  Duration window_length{};
};

struct Policies {
  std::optional<RebalancePolicy> rebalance;
  std::optional<AutoscalePolicy> autoscale;
  std::optional<JobSchedule> schedule;
  std::optional<FollowTagPolicy> follow_tag;
};

/// kInvalid for settings that make no sense, also for this kind of service.
Result<Policies> parse_policies(const ServiceSpec& spec);
/// The same when a service is written: also for what is nearly such a label, stands at the containers
/// instead, or is unknown to a manager. `before`: what the service had; an earlier release let everything
/// pass.
Result<> check_policies(const Store& store, const ServiceSpec& spec, const ServiceSpec* before);

}  // namespace panal
