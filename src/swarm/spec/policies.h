// Parses and validates the service labels that enable Panal's extensions. They are labels, so that every
// Docker client can set them. The controllers that act on them are in swarm/policy/.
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
// Returns the "panal.*" labels of services, except those that containers may have too: the policies, the
// device labels, the volume affinity and the snapshot hooks.
const std::vector<std::string>& service_labels();

// Moves tasks to less loaded nodes, one at a time.
struct RebalancePolicy {
  Duration stable_for =
      30s;  // How long a node must be unchanged before it receives a task, which excludes flapping nodes.
};

// Each target is a mean over the tasks. The target that needs the most replicas decides.
struct AutoscalePolicy {
  uint64_t min_replicas = 1, max_replicas = 1;
  // A fraction of the task's limit, such as 0.7. Without a CPU limit, `cpu` is a fraction of one CPU.
  std::optional<double> cpu, memory;
  std::optional<double> requests;     // per second and task
  std::optional<double> connections;  // new connections per second and task
  // The minimum time between two scale-ups, and how long the load must stay low before a scale-down.
  Duration scale_up_delay = 30s, scale_down_delay = 5min;
};

// What to do when a job is due while its previous run is still in progress.
enum class ConcurrencyPolicy { kSkip, kWait, kReplace };

struct JobSchedule {
  Cron cron;
  ConcurrencyPolicy concurrency = ConcurrencyPolicy::kSkip;
};

// Resolves the image's tag periodically, and rolls out each new digest.
struct FollowTagPolicy {
  Duration interval = 10min;
  std::optional<Cron> window_start;  // updates start only in this window; unset: at any time
  Duration window_length{};
};

struct Policies {
  std::optional<RebalancePolicy> rebalance;
  std::optional<AutoscalePolicy> autoscale;
  std::optional<JobSchedule> schedule;
  std::optional<FollowTagPolicy> follow_tag;
};

// Fails with kInvalid if a label's value is malformed or does not apply to this kind of service.
Result<Policies> parse_policies(const ServiceSpec& spec);
// Returns the devices that the labels request. Fails with kInvalid if a label is malformed.
Result<TaskDevices> requested_devices(const ServiceSpec& spec);
// Validates the labels of a service that is being written. It also rejects misspelled labels, and labels that
// were set on the containers. `before` is the current spec, if any. Older releases accepted any label, so an
// error that `before` already has is tolerated.
Result<> check_policies(const ServiceSpec& spec, const ServiceSpec* before);

// Returns nullopt unless the service is replicated and has the autoscaling label. It also returns nullopt if
// any of its policy labels is invalid.
std::optional<AutoscalePolicy> autoscale_policy(const ServiceSpec& spec);
// Whether the service scales by its request rate.
bool counts_requests(const ServiceSpec& spec);

// Returns the value of a job's schedule label, or an empty string.
std::string schedule_label(const ServiceSpec& spec);
// A scheduled job runs on its schedule and on `--force`, but not on other updates.
bool has_schedule(const ServiceSpec& spec);
// Returns the time of the job's next scheduled run.
std::optional<WallTime> next_job_run(const Service& job);

}  // namespace panal
