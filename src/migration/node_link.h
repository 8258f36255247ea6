// The command's connection to the agent on one node, through sudo or ssh. See agent.h for the protocol.
#pragma once
#include <sys/types.h>

#include <condition_variable>
#include <memory>
#include <thread>

#include "base/fd.h"
#include "base/json_path.h"
#include "migration/protocol.h"

namespace panal::migration {

class NodeLink {
 public:
  // `arguments` are those of setup/migrate-connect. The first call reports a failure to connect.
  static Result<std::unique_ptr<NodeLink>> open(const std::string& bin_dir,
                                                std::vector<std::string> arguments);
  ~NodeLink();
  NodeLink(const NodeLink&) = delete;
  NodeLink& operator=(const NodeLink&) = delete;

  // Prints the step's progress. Errors and progress begin with `name`, unless it is empty.
  Result<Json> call(Step step, JsonObject arguments = {});

  std::string name;
  std::string node_id;
  bool is_manager = false;
  bool is_finished = false;  // It has deleted Docker's data.

 private:
  NodeLink(pid_t pid, Fd input, Fd output);
  Result<Json> read_response();

  pid_t pid_;
  Fd input_, output_;
  std::string buffer_;
  std::mutex mutex_;  // for `input_` and `is_closing_`
  std::condition_variable closing_;
  bool is_closing_ = false;
  std::thread heartbeat_;
};

using Links = std::vector<std::unique_ptr<NodeLink>>;

// Runs a step on all nodes at once, and returns their results. The error names all nodes that have failed.
Result<std::vector<Json>> call_all(std::span<const std::unique_ptr<NodeLink>> links, Step step,
                                   const std::function<JsonObject(const NodeLink&)>& arguments = {});
// `status` is the result of Step::kStatus or Step::kLock.
inline MigrationState state_of(const Json& status) {
  return parse_migration_state(string_at(status, {"State"}));
}
// Prints a line at once. It does not fail if the terminal is gone, which must not end a migration.
void say(const std::string& text);

}  // namespace panal::migration
