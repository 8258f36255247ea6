// The Compose file of the simulated project, and what `panal deploy` makes of it. machine.h lists what the
// start of an image's name means.
#pragma once
#include "sim/random.h"
#include "swarm/control/context.h"

namespace panal::project_sim {

inline const std::string kProjectName = "shop";
// A service depends only on earlier ones.
inline const std::vector<std::string> kServiceOrder = {"db", "migrate", "seed", "web", "proxy", "extra"};

// Others wait for the migration to complete. Nothing in the file tells `seed` from a server.
inline bool is_command(const std::string& service) { return service == "migrate" || service == "seed"; }
inline std::string scope_service(const std::string& service) { return kProjectName + "_" + service; }

struct ProjectFile {
  struct Entry {
    std::string image;
    bool is_in_swarm = false;
    std::vector<std::string> dependencies = {};
  };
  std::map<std::string, Entry> services = {};

  bool is_at_home(const std::string& service) const;
  std::string describe() const;
};

HomeRelease make_home_release(const ProjectFile& file);
// Whether the release's content has that dependency between two services at home.
bool depends_on(const HomeRelease& release, const std::string& service, const std::string& dependency);
DeploymentPlan plan_project(const control::Context& context, const ProjectFile& file);

// Draws files. No two releases have the same image for a command.
class ProjectReleases {
 public:
  explicit ProjectReleases(sim::Random random) : random_(random), is_mixed_(random_.chance(0.55)) {}

  ProjectFile first();
  // It may also add, remove and move services.
  ProjectFile next(ProjectFile file);
  void set_program(ProjectFile& file, const std::string& service, const std::string& program);
  // Returns the program.
  std::string break_service(ProjectFile& file);

 private:
  void add_optional_service(ProjectFile& file, const std::string& service);

  sim::Random random_;
  const bool is_mixed_;
  int version_ = 0;
};

}  // namespace panal::project_sim
