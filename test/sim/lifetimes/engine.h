// A container engine in memory, with a registry. It responds in the form of the Docker API, and records each
// service's last run as the daemon does.
#pragma once
#include <list>

#include "compose/dependencies.h"
#include "sim/lifetimes/workloads.h"

namespace panal::lifetime_sim {

class MemoryEngine final : public project::Engine {
 public:
  using Resource = project::Resource;
  using Files = std::vector<compose::InjectedFile>;

  MemoryEngine(Host& host, MemoryDisk& disk) : workloads(host, disk), host_(host), disk_(disk) {}

  Result<Json> inspect(Resource kind, const std::string& name) const override;
  Result<std::vector<project::Container>> find(const std::string& filter,
                                               const std::vector<std::string>& values) const override;
  Result<std::vector<std::string>> list_networks(const std::string& project) const override;
  // No simulated project has inline configs or secrets.
  bool has_other_files(const project::Container&, const Files&) const override { return false; }
  Result<> inject(const std::string&, const Files&) override { return host_.step(); }
  bool is_local_only(const std::string& id) const override { return !images.at(id).dockerfile.empty(); }
  Texts describe_node() const override { return {}; }
  Result<project::Conduct> observe(const std::string& id) const override;
  Result<project::ServiceImages> provide_images(const compose::Project& project,
                                                const project::ImageRequest& request) override;
  Result<> tag(const std::string& image_id, const std::string& reference) override;
  Result<> release_images(const std::vector<std::string>& ids) override;
  Result<> create(Resource kind, const JsonObject& request) override;
  Result<std::string> create_container(const JsonObject& request, const std::string& name,
                                       const std::string& platform) override;
  Result<> remove(Resource kind, const std::string& name) override;
  Result<> rename(const std::string& id, const std::string& name) override;
  Result<> connect(const std::string& network, const std::string& id, const JsonObject& endpoint) override;
  Result<> disconnect(const std::string& network, const std::string& id) override;
  Result<> rejoin(const std::string& id, const std::string& former_owner, const std::string& owner) override;
  Result<> stop(const compose::Project& lifecycle, const std::vector<project::Container>& stopped) override;
  Result<> start(const compose::Project& lifecycle, const std::vector<std::string>& services) override;
  Result<> while_paused(const std::vector<std::string>& ids, Duration deadline,
                        const std::function<Result<>()>& work) override;

  // The remaining members are for people and the checkers.
  SimContainer* find_container(const std::string& id_or_name);
  SimContainer* find_service(const std::string& project, const std::string& service);
  void publish(const std::string& reference, SimImage image);
  Result<> pull(const std::string& reference);
  Result<> start_container(SimContainer& container);
  // Starts it as the daemon does by itself, which is no step of the client.
  Result<> launch(SimContainer& container);
  void stop_container(SimContainer& container);
  void remove_volume(const std::string& name);
  bool is_image_used(const std::string& id) const;

  Workloads workloads;
  std::list<SimContainer> containers;
  std::map<std::string, SimImage> images, registry;  // by ID, and by reference
  Texts tags;                                        // the IDs, by reference
  std::map<std::string, Json> networks, volumes;
  std::set<std::string> revision_images;  // The leader keeps them from every prune.
  std::function<void()> during_build;
  // These two let containers do more than `workloads` has them do.
  std::function<void(SimContainer&)> after_start = [](SimContainer&) {};
  std::function<Result<>(const compose::Dependency&)> await_dependency = [](auto&) { return Result<>{}; };

 private:
  std::string make_id();
  Result<> build(const std::string& context, const std::string& reference);
  void add_mount(SimContainer& container, const std::string& target, project::Mount mount);
  void record_last_run(const SimContainer& container);

  Host& host_;
  MemoryDisk& disk_;
  int last_id_ = 0;
};

}  // namespace panal::lifetime_sim
