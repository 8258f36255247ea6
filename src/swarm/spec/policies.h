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

constexpr const char *kRebalance = "panal.rebalance", *kAutoscale = "panal.autoscale",
                     *kSchedule = "panal.schedule", *kFollowTag = "panal.follow-tag";

const std::vector<std::string>& policy_labels();

/// Its tasks are spread again, one at a time.
struct Rebalance {
  Duration after =
      30s;  // that a node has been there and as it is: one that comes and goes is none to move to
};

/// Each measure is a mean over the tasks; the one that asks for most decides.
struct Autoscale {
  uint64_t least = 1, most = 1;
  std::optional<double> cpu, memory;  // of what a task may have: 0.7
  std::optional<double> requests;     // answered a second, by each task
  std::optional<double> connections;  // new ones a second, to each task
  Duration up = 30s, down = 5min;     // after a change, before the next one
};

/// What happens when a job's moment comes and its last run has not ended.
enum class StillRunning { kSkip, kWait, kReplace };

struct Timetable {
  Cron cron;
  StillRunning running = StillRunning::kSkip;
};

/// Its tag's image is looked up again and again, and a new one is rolled out.
struct FollowTag {
  Duration every = 10min;
  std::optional<Cron> opens;  // a window in which updates may begin; none: always
  Duration open_for{};
};

struct Policies {
  std::optional<Rebalance> rebalance;
  std::optional<Autoscale> autoscale;
  std::optional<Timetable> timetable;
  std::optional<FollowTag> follow_tag;
};

/// kInvalid for settings that make no sense, also for this kind of service.
Result<Policies> policies_of(const ServiceSpec& spec);
/// The same when a service is written: also for what is nearly such a label, stands at the containers
/// instead, or is unknown to a manager. `before`: what the service had; an earlier release let everything
/// pass.
Result<> check_policies(const Store& store, const ServiceSpec& spec, const ServiceSpec* before);

}  // namespace panal
