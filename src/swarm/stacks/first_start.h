// How long a deployment waits for a new image at home, which may be migrating its data. This code does no I/O
// and keeps no state. docs/reference/stacks.md has the rules.
#pragma once
#include "swarm/stacks/home.h"

namespace panal::stacks {

// A deployment's timeout replaces the limit.
constexpr std::chrono::minutes kFirstStartLimit(30);
constexpr std::chrono::seconds kWriteSilence(30);

bool gets_new_image(const StackHistory& history, const StackDeployment& deployment,
                    const std::string& service);
// Whether the service gets a new image, which has neither worked nor failed so far.
bool is_first_start(const StackHistory& history, const StackDeployment& deployment,
                    const std::string& service);
// Returns those services of the open run.
std::vector<std::string> list_first_starts(const StackHistory& history, const StackDeployment& deployment);
// Whether the container is known to be on the way to its verdict.
bool is_first_start_running(const HomeVerdict& verdict);
// Whether the undo of the failed deployment has to wait for the verdict of a first start.
bool awaits_first_start(const StackDeployment& deployment, WallTime now);

// Judges one container of a service that gets a new image.
class FirstStart {
 public:
  FirstStart(const StackHistory& history, const StackDeployment& deployment, const HomeResponse& response,
             const HomeContainer& container, WallTime now);

  // Whether it is up, and is not left from the earlier release.
  bool has_begun() const;
  // Whether a closed port or a failed health check is no fault yet. `age` is that of the finding.
  bool may_be_migrating(Duration age = {}) const;
  // Whether it is known to have neither written nor worked for a while.
  bool hangs() const;
  bool is_in_time() const;

 private:
  bool is_used(const HomeContainer& other) const;
  bool has_started_in_deployment(const HomeContainer& container) const;
  Duration find_idle_time() const;

  const StackHistory& history_;
  const StackDeployment& deployment_;
  const HomeResponse& response_;
  const HomeContainer& container_;
  const WallTime now_;
};

}  // namespace panal::stacks
