// Owns the node's containers from creation to removal. It runs on the event loop, and a mutex per container
// serializes state changes, while readers need no lock.
//
// State that must survive a crash is stored before the next step depends on it. conmon keeps containers
// running without a daemon, and adopt() reconciles the records with them at startup.
#pragma once
#include <functional>

#include "container/lifecycle.h"
#include "container/logs/log_options.h"
#include "engine/containers/conmon_pool.h"
#include "engine/containers/records.h"
#include "engine/containers/settings.h"
#include "engine/containers/validation.h"
#include "engine/logs/container_logs.h"
#include "engine/networks/networks.h"
#include "engine/volumes/volumes.h"

namespace panal {

class Containers : private LinkResolver, private StaticAllocations {
 public:
  Containers(Loop& loop, Entropy& entropy, Runtime& runtime, LayerStore& layers, RootfsFiles& files,
             Database& db, Events& events, Images& images, Networks& networks, Volumes& volumes,
             ContainerSettings settings);
  ~Containers();
  Result<> load();
  /// After load(): adopts what runs, records what ended meanwhile, applies restart policies. With
  /// `stop_within_seconds` (live-restore is off), it stops the containers that a killed daemon left running.
  Task<void> adopt(std::optional<int> stop_within_seconds = std::nullopt);

  // Finds a container by ID, name or unique ID prefix.
  Result<LivePtr> find(const std::string& name) const;
  // Resolves a link name: "web/db" is the container that web knows as db. find() accepts these, too.
  Result<LivePtr> find_linked(const std::string& name) const;
  const std::map<std::string, LivePtr>& all() const { return containers_; }
  // Maps a container's name to its link names, such as "db" to "/web/alias".
  using LinkNames = std::multimap<std::string, std::string>;
  LinkNames link_names() const;

  enum class Creator { kUser, kSwarm, kBuild };
  Task<Result<CreateResult>> create(std::string name, ContainerConfig config, HostConfig host,
                                    std::map<std::string, Endpoint> endpoints,
                                    Creator creator = Creator::kUser);
  Task<Result<>> start(LivePtr live);
  // An unset timeout means the container's own, and a negative one means no limit.
  Task<Result<>> stop(LivePtr live, std::optional<int> timeout_seconds, std::string signal);
  Task<Result<>> kill(LivePtr live, std::string signal);
  Task<Result<>> restart(LivePtr live, std::optional<int> timeout_seconds, std::string signal);
  enum class PauseReason { kUser, kCommit };
  Task<Result<>> pause(LivePtr live, PauseReason reason = PauseReason::kUser);
  Task<Result<>> unpause(LivePtr live);
  Task<Result<>> rename(LivePtr live, std::string name);
  // Changes the limits and the restart policy immediately. Returns warnings about limits that the kernel does
  // not support.
  Task<Result<std::vector<std::string>>> update(LivePtr live, UpdateRequest request);
  Task<Result<>> remove(LivePtr live, bool force, bool volumes);
  // Removes a link such as "web/db".
  Task<Result<>> remove_link(std::string name);
  // Turns a build container into an ordinary one that outlives the build.
  Task<Result<>> release_from_build(LivePtr live);
  // Waits for "not-running", "next-exit" or "removed", and returns the exit code. `is_cancelled` may be null.
  Task<Result<int>> wait(LivePtr live, std::string condition, std::function<bool()> is_cancelled);
  Task<Result<std::unique_ptr<AttachStream>>> attach(LivePtr live, bool want_stdin,
                                                     std::function<bool()> is_cancelled);
  Result<> resize(LivePtr live, int rows, int columns);
  Task<Result<>> connect(LivePtr live, std::string network, Endpoint endpoint);
  Task<Result<>> disconnect(LivePtr live, std::string network, bool force);

  Task<Result<std::string>> exec_create(LivePtr live, ExecConfig config, bool in, bool out, bool err);
  Result<std::shared_ptr<ExecSession>> find_exec(const std::string& id) const;
  // Starts the process. The caller can keep the result to read its output after it has exited.
  Task<Result<std::shared_ptr<RunningExec>>> exec_start(std::shared_ptr<ExecSession> exec, bool detach);
  // Runs a health probe and returns its exit code and truncated output.
  Task<Result<std::pair<int, std::string>>> exec_run(LivePtr live, ExecConfig config, Duration timeout);

  // Returns Docker's path stat (JSON) of a file as the container sees it, or kNotFound.
  Task<Result<std::string>> stat_path(LivePtr live, std::string path);
  // Passes the path stat to `begin` and then a tar archive to `sink`.
  Task<Result<>> read_path(LivePtr live, std::string path,
                           std::function<Task<Result<>>(std::string stat)> begin, Sink sink);
  enum class FileOwner { kFromArchive, kContainerUser };
  Task<Result<>> write_path(LivePtr live, std::string path, bool no_overwrite_dir_non_dir, FileOwner owner,
                            Source source);
  Task<Result<>> export_root(LivePtr live, Sink sink);
  // Writes the container's changes as a layer archive, or nothing if it never started. `pause_mode` decides
  // whether it is paused meanwhile.
  enum class PauseMode { kNo, kYes };
  Task<Result<>> export_layer(LivePtr live, PauseMode pause_mode, Sink sink,
                              std::optional<int64_t> epoch = std::nullopt);
  Task<Result<>> changes(LivePtr live, Sink sink);  // Docker's JSON list

  std::string dir(const Container& c) const { return settings_.containers_dir + "/" + c.id; }
  std::string cgroup(const Container& c) const;
  // Returns the profile that inspect shows, or an empty string.
  std::string apparmor_profile_name(const Container& c) const {
    return apparmor_profile_for(c.host, settings_.machine);
  }
  ContainerLogs& logs() { return logs_; }
  std::string rootfs(const Container& c) const { return dir(c) + "/rootfs"; }
  std::string shm(const Container& c) const { return dir(c) + "/shm"; }
  // These find the containers that prevent the removal of an image or a volume.
  std::string container_using_image(const std::string& image_id, bool& running) const;
  std::vector<std::string> containers_using_volume(const std::string& name) const;
  Runtime& runtime() { return runtime_; }
  void emit_event(const Container& c, std::string action, std::map<std::string, std::string> extra = {});
  std::function<void(const Container&)> on_change;  // called after each state change
  void shutdown();
  // Stops all containers, each within the shorter of its own timeout and `max_seconds`. A negative value sets
  // no limit.
  Task<void> stop_all(int max_seconds);
  // Kills the containers of builds, whose results are lost with the daemon.
  Task<void> kill_build_containers();
  auto join() { return scope_.join(); }

 private:
  struct RootUse;
  Result<std::vector<int64_t>> layer_numbers(const std::vector<std::string>& chain_ids) const;
  Task<Result<>> mount_rootfs(LivePtr live, LayerStore::Durability lasts);
  Task<Result<>> populate_volumes(LivePtr live);
  enum class WithMounts { kNo, kYes };
  Task<Result<RootfsView>> open_tree(LivePtr live, WithMounts mounts);
  Task<void> unmount_unused(LivePtr live);
  Task<void> cancel_file_operations(LivePtr live);
  Result<> send_signal(const Container& c, int signal);
  Task<void> load_default_apparmor_profile();
  Task<Result<std::string>> load_apparmor_profile(const Container& c);
  Task<Result<>> start_by_request(LivePtr live);
  Task<Result<>> start_locked(LivePtr live);
  Task<Result<>> start_steps(LivePtr live, Container& c);
  Task<void> handle_start_failure(LivePtr live, Container draft, Error reason);
  void notify_dependents(const Container& c);
  Task<void> rejoin_namespaces(LivePtr live);
  // The network functions change `c`, a draft of the record, whose networks and ports are stored afterwards.
  Task<Result<>> set_up_network(LivePtr live, Container& c);
  Task<Result<>> reconcile_network(LivePtr live, Container& c);
  Task<Result<>> publish_ports(LivePtr live, Container& c, std::vector<PortRequest> requests);
  Task<void> tear_down_network(Container& c);
  Task<Leftovers> tear_down(LivePtr live, Container& c);
  Task<Leftovers> tear_down(LivePtr live, Records::Write write);
  std::set<std::string> static_addresses(const std::string& network) const override;
  std::set<std::pair<std::string, uint16_t>> static_ports() const override;
  Task<Result<>> stop_locked(LivePtr live, std::optional<int> timeout_seconds, std::string signal,
                             std::optional<DesiredState> desired_state, AsyncMutex::Guard& lock);
  Task<Result<>> remove_files(std::string dir);
  Task<void> delete_files_in_background(std::string id);
  Task<Result<>> remove_locked(LivePtr live, bool volumes, Leftovers leftovers = Leftovers::kUnknown);
  Task<void> on_process_exit(std::string id, int exit_code);
  Task<void> handle_exit(LivePtr live, int exit_code, Trigger trigger);
  void schedule_restart(LivePtr live);
  Task<void> restart_when_ready(LivePtr live);
  Result<> choose_networks(Container& c, std::map<std::string, Endpoint> endpoints, Creator creator) const;
  Task<void> roll_back_create(const Container& c);
  Task<Result<>> resolve_mounts(Container& c);
  Result<> resolve_bind(const Mount& m, bool from_mount_api, MountPoint& point) const;
  Task<Result<>> resolve_volume(const Container& c, Mount m, bool from_mount_api, MountPoint& point);
  Result<> resolve_image(const Container& c, const Mount& m, MountPoint& point) const;
  Result<> inherit_mounts(Container& c, const std::set<std::string>& explicit_targets,
                          std::set<std::string>& targets) const;
  Result<> write_etc_files(const Container& c);
  std::string hosts_text(const Container& c) const;
  void notify_changed(LivePtr live);
  Result<std::string> namespace_for(const Container& c, const std::string& mode, const char* kind) const;
  std::string network_namespace(const Container& c) const;
  Task<Result<>> add_requested_devices(const Container& c, OciInputs& inputs);
  Result<> set_up_ipc(const Container& c, OciInputs& inputs);
  Task<Result<>> set_up_mounts(const Container& c);
  Task<void> tear_down_mounts(const Container& c);
  Task<Result<>> prepare_mount_points(const Container& c, OciInputs& inputs);
  std::string subpath_mount(const Container& c, const MountPoint& m) const;
  Task<Result<>> mount_image(const Container& c, const MountPoint& m);
  Result<std::vector<MountPoint>> mounts_from(const std::string& spec) const;
  Result<> resolve_links(Container& c) const;
  Result<> check_links(const Container& c) const;
  std::vector<LinkedContainer> linked_containers(const Container& c) const;
  std::set<std::string> linked_addresses(const std::string& id, const std::string& name) const override;
  std::vector<std::string> link_env(const Container& c) const;
  void update_linking_containers(const Container& notify_changed);
  Result<std::string> shared_shm_path(const Container& c) const;
  Task<void> remove_orphans();
  Task<void> remove_unrecorded_interfaces();
  Task<void> stop_adopted(int max_seconds);
  Task<void> adopt_active(LivePtr live);
  Task<void> adopt_stopped(LivePtr live);
  Task<void> adopt_running(LivePtr live);
  void adopt_pause(LivePtr live);
  Task<void> on_oom_kill(std::string id);
  // Returns whether the container runs, or would run, in its own user namespace.
  bool uses_user_namespace(const Container& c) const;
  LayerStore::IdMapping id_mapping(const Container& c) const;
  std::string mapped_root(const Container& c) const { return settings_.mapped_roots_dir + "/" + c.id; }
  Result<std::string> joined_user_namespace(const Container& c) const;
  Result<std::optional<NamespaceOwner>> namespace_owner(const Container& c) const;
  Result<> set_up_user_namespace(const Container& c, OciInputs& inputs);
  void tear_down_user_namespace(const Container& c);
  void set_tree_user_namespace(const Container& c, RootfsView& tree) const;
  Task<Result<std::shared_ptr<RunningExec>>> exec_process(LivePtr live, std::shared_ptr<ExecSession> exec,
                                                          bool detach);
  Task<void> watch_exec(LivePtr live, std::shared_ptr<ExecSession> exec);
  Task<void> health_loop(LivePtr live, uint64_t run_number);

  Loop& loop_;
  Entropy& entropy_;
  Runtime& runtime_;
  LayerStore& layers_;
  RootfsFiles& files_;
  Records records_;
  Events& events_;
  Images& images_;
  Networks& networks_;
  Volumes& volumes_;
  ContainerSettings settings_;
  std::map<std::string, LivePtr> containers_;
  std::set<std::string> announced_mounts_;    // container ID and destination of each "mount" event
  std::map<std::string, std::string> names_;  // IDs by name
  std::map<std::string, std::weak_ptr<LiveContainer>> execs_;
  std::set<std::string> deleting_;  // removed containers whose files are being deleted
  ConmonPool conmon_pool_;
  ContainerLogs logs_;
  bool stopping_ = false;
  bool stopping_with_daemon_ = false;    // restart policies apply at the next daemon start
  bool has_unreadable_records_ = false;  // disables the removal of orphans
  AsyncMutex adoption_;                  // delays restarts until adoption is complete
  Scope scope_;
};

}  // namespace panal
