// One command of a user that deploys the stack or rolls it back. It makes the calls of the real client and of
// the HTTP handlers, and repeats a request that the loss of the leader has interrupted. It checks nothing.
#pragma once
#include "sim/alerts/operator.h"
#include "sim/stacks/stack_file.h"

namespace panal::sim {

enum class DeployMode { kAtomic, kWait, kDetach };

// When the client ends, if it does not wait for the result. Only the first one informs the swarm.
enum class Departure { kNever, kWithdraws, kInQueue, kWhileSending, kAfterSending };

struct DeployOptions {
  DeployMode mode = DeployMode::kAtomic;
  Departure departure = Departure::kNever;
  Duration timeout = {};   // 0: none
  bool has_rival = false;  // Another deployment tries to begin while this one is being sent.
};

enum class DeployOutcome {
  kOpen,
  kSucceeded,
  kRestored,
  kFailed,
  kSuperseded,
  kAbandoned,  // The client has ended before its turn.
};

// Sends a request through the leader. After the loss of the leader, it calls `pause` and repeats the request.
Task<Result<>> send_with_retries(SimWorld& world, Operator::Request request,
                                 std::function<Task<Result<>>()> pause);

class StackClient {
 public:
  // Starts at once. Without a file, it returns to the default target of a rollback.
  StackClient(Operator& user, std::string id, std::optional<StackFile> file, DeployOptions options);
  // Runs the world until its request has ended.
  ~StackClient();

  // Whether it has had a place in the queue, or needs none.
  bool is_accepted() const { return is_accepted_; }
  bool has_begun() const { return find_deployment() != nullptr; }
  bool has_written_a_service() const;
  DeployOutcome outcome() const;
  std::string describe_failure() const;
  bool has_received_result() const { return has_received_result_; }
  bool has_exited() const { return scope_.size() == 0; }

  // Like `stack cancel --force` in another terminal.
  void cancel();

 private:
  Task<void> run();
  Task<Result<>> run_command();
  // Returns the ID of the last deployment, or nullopt if the client departs.
  Task<Result<std::optional<std::string>>> wait_for_turn();
  Task<Result<>> begin(std::string predecessor, std::optional<uint64_t> restored_revision);
  Task<Result<>> deploy(std::string predecessor);
  Task<Result<>> roll_back(std::string predecessor);
  Task<Result<>> hand_over(std::function<Result<DeploymentPlan>(const control::Context&)> make_plan);
  Task<Result<>> follow();
  Task<Result<>> send(Operator::Request request);
  Task<Result<>> pause();
  const StackDeployment* find_deployment() const;

  Operator& user_;
  const std::string id_;
  const std::optional<StackFile> file_;
  const DeployOptions options_;
  DeployOutcome own_outcome_ = DeployOutcome::kOpen;  // It counts if there is no deployment.
  bool is_accepted_ = false, has_received_result_ = false, is_stopped_ = false;
  Scope scope_;
};

}  // namespace panal::sim
