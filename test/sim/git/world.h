// Models a Git server, a registry, and a swarm that judges deployments. It checks each deployment as it
// begins.
#pragma once
#include "git/host.h"
#include "sim/random.h"
#include "sim/timeline.h"

namespace panal::git_sim {

// The first letter of a Compose file's version.
enum class FileKind : char { kGood = 'g', kBroken = 'b', kFailing = 'f', kNeedsImage = 'i', kSlow = 's' };

std::string directory_of(const std::string& project);
std::vector<std::string> inputs_of(const std::string& project);
// Returns the versions of the project's inputs, which start with its FileKind. Empty: it is not in the tree.
std::string content_of(const GitTree& tree, const std::string& project);

// What has really happened to a project.
struct ProjectFacts {
  std::string running;  // the content
  std::string last_deployed;
  int64_t last_push = 0;     // from which that came
  std::set<int64_t> causes;  // the pushes that have changed its inputs
  int request_count = 0;     // by a person, and not used up yet
  int total_request_count = 0, run_count = 0;
  bool is_changed_by_hand = false;
};

struct World {
  explicit World(uint64_t seed) : random(seed) {}

  void report(const std::string& text);
  void trace(const std::string& text) const;
  // Runs all loops for this long.
  void pass(Duration duration);
  void notify(bool has_object_changes) const;

  const git::Checkout& head() const { return pushes.back(); }
  void push(GitTree tree, std::string commit = "");

  std::string join_queue(const std::string& project);
  void leave_queue(const std::string& project, const std::string& ticket);
  // Returns false if the ticket has lost its place.
  bool begin_deployment(const std::string& project, const std::string& ticket);
  void hand_over(const std::string& project, const git::Checkout& checkout);
  void end_deployment(const std::string& project, DeploymentResult result);
  void add_revision(const std::string& project, const std::string& deployment);

  sim::Random random;
  sim::Timeline timeline;
  Duration wall_offset = {};
  sim::SimLoop loop{timeline, 0, &wall_offset};
  bool is_verbose = false;
  std::string violation;

  std::vector<git::Checkout> pushes;  // The time of each is its index.
  bool is_server_hanging = false;
  std::set<std::string> images;  // the versions of the Compose files whose image exists

  int leader = 0;
  std::string hold;
  ObjectTable objects;
  git::Stacks stacks;
  int write_count = 0;
  std::vector<std::function<void(bool)>> observers;
  std::map<std::string, ProjectFacts> facts;
};

}  // namespace panal::git_sim
