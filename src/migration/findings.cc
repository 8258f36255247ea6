#include "migration/findings.h"

#include <fmt/core.h>

#include <filesystem>

#include "base/text.h"
#include "client/containers.h"
#include "client/images.h"
#include "migration/differences.h"
#include "migration/files.h"
#include "migration/tree_copy.h"

namespace panal::migration {

namespace {

constexpr int64_t kSpareBytes = 256 << 20;
constexpr int64_t kCommitBytesPerSecond = 20 << 20;

class Examination {
 public:
  Examination(const Host& host, const Layout& layout, const Inventory& inventory, const Options& options)
      : host_(host), layout_(layout), journal_(layout.journal), inventory_(inventory), options_(options) {}

  Result<Report> run() {
    report_.hostname = string_at(inventory_.info, {"Name"});
    report_.data_root = journal_.data_root;
    count_objects();
    TRYV(check_host());
    TRYV(check_with_daemon());
    for (const Json& container : inventory_.containers) check_container(container);
    for (const Json& container : inventory_.other_containers)
      if (is_task_container(container) && is_active(container)) check_task(container);
    TRYV(check_volumes());
    if (inventory_.swarm) check_swarm(*inventory_.swarm);
    TRYV(estimate_costs());
    report_.notes = find_differences(inventory_, layout_);
    std::ranges::move(setting_warnings_, std::back_inserter(report_.notes));
    return std::move(report_);
  }

 private:
  void block(const std::string& subject, const std::string& reason, const std::string& remedy) {
    const Blocker blocker{subject + ": " + reason, remedy};
    if (std::ranges::count(report_.blockers, blocker) == 0) report_.blockers.push_back(blocker);
  }
  void block_object(const std::string& kind, const std::string& name, const std::string& reason,
                    const std::string& remedy) {
    block(kind + " " + name, reason,
          fmt::format("{}, or leave it behind with --skip {}/{}", remedy, kind, name));
  }

  void count_objects();
  Result<> check_host();
  Result<> check_with_daemon();
  void check_container(const Json& container);
  void check_task(const Json& container);
  void check_mounts(const std::string& kind, const std::string& name, const Json& container);
  Result<> check_volumes();
  void check_swarm(const SwarmInventory& swarm);
  Result<> estimate_costs();

  const Host& host_;
  const Layout& layout_;
  const Journal& journal_;
  const Inventory& inventory_;
  const Options& options_;
  Report report_;
  std::vector<std::string> setting_warnings_;
};

void Examination::count_objects() {
  const auto count = [this](const char* kind, size_t number) {
    if (number > 0) report_.objects.push_back(fmt::format("{} {}{}", number, kind, number == 1 ? "" : "s"));
  };
  count("container", inventory_.containers.size());
  if (const auto running = std::ranges::count_if(inventory_.containers, is_active); running > 0)
    report_.objects.back() += fmt::format(" ({} running)", running);
  count("image", inventory_.images.size());
  count("volume", inventory_.volumes.size());
  count("network", inventory_.networks.size());
  if (const auto& swarm = inventory_.swarm) {
    count("service", swarm->services.size());
    count("swarm network", swarm->networks.size());
    count("secret", swarm->secrets.size());
    count("config", swarm->configs.size());
  }
  report_.skipped.assign(inventory_.skipped.begin(), inventory_.skipped.end());
}

Result<> Examination::check_host() {
  TRY(const std::string problems, host_.run({"check"}));
  for (const std::string& problem : split(problems, '\n'))
    if (!problem.empty()) block("host", problem, "");
  if (may_exist(journal_.set_aside_dir()))
    block("host", journal_.set_aside_dir() + " is left from an earlier migration", "move it elsewhere");
  if (string_at(inventory_.info, {"SecurityOptions"}).contains("name=userns"))
    block("host", "with userns-remap, Docker stores files with other owners than Panal",
          "move the data by hand, as the guide \"Coming from Docker\" describes");
  const std::vector dockers = {trace_path(journal_.docker_root).back(),
                               trace_path(journal_.docker_root + "/volumes").back()};
  const std::vector<std::string> trace = trace_path_into(journal_.data_root, dockers);
  for (const std::string& path : trace)
    if (may_exist(path) && !may_exist(trace_path(path).back()))
      block("host", "the link " + path + " to the data root has no target", "mount or create its target");
  if (const auto directory = find_deleted_parent(journal_.data_root))
    block("host", "the data root would be deleted with " + *directory,
          "use --data-root with another directory");
  if (!can_have_writable_layers(journal_.data_root))
    block("host", "overlayfs cannot write to the file system of " + journal_.data_root,
          "use --data-root with a directory on ext4, XFS or Btrfs");
  if (is_within(dockers[0], trace.back()) || is_within(trace.back(), dockers[1]) ||
      (is_within(trace.back(), dockers[0]) && journal_.data_root != journal_.docker_root + "/panal")) {
    block("host", "the data root " + journal_.data_root + " overlaps Docker's",
          "use --data-root with another directory, or with " + journal_.docker_root + "/panal");
    return {};
  }
  TRY(const auto objects, list_panal_objects(host_, journal_.data_root));
  if (!objects.empty())
    block("host", "Panal already has " + summarize_names(objects),
          "remove them from Panal, with 'panal -H unix:///run/panal.sock'. Its images may stay");
  TRY(auto names, read_names(journal_.data_root));
  names.erase("lost+found");
  if (is_in_memory(journal_.data_root) && !is_in_memory(journal_.docker_root))
    block("host", journal_.data_root + " is in memory, and would be lost at a reboot",
          "use --data-root with a directory on a disk");
  else if (!names.empty() && !names.contains("node.db") && !exists(journal_.staging_dir()))
    block("host", journal_.data_root + " has other files", "use --data-root with a new directory");
  return {};
}

// Removes a prefix that means nothing to the user, up to and including `marker`.
std::string after(const std::string& message, std::string_view marker) {
  const size_t at = message.find(marker);
  return at == std::string::npos ? message : message.substr(at + marker.size());
}

// The daemon's own checks decide what it would reject.
Result<> Examination::check_with_daemon() {
  JsonObject objects{{"Containers", inventory_.containers}, {"Networks", inventory_.networks}};
  if (const auto& swarm = inventory_.swarm) {
    JsonArray secrets = swarm->secrets;
    for (Json& secret : secrets) {
      const auto given = options_.secrets.find(display_name(secret));
      secret.at("Spec").as_object()["Data"] =
          given == options_.secrets.end() ? base64_encode("?") : given->second;
    }
    objects["Swarm"] = JsonObject{{"Networks", swarm->networks},
                                  {"Secrets", secrets},
                                  {"Configs", swarm->configs},
                                  {"Services", swarm->services}};
  }
  const Settings settings = layout_.settings.value_or(Settings{});
  if (!layout_.settings)
    block("settings", layout_.settings.error().message, "move it to /etc/docker/daemon.json");
  std::vector<std::string> command = {"check-import"};
  command.insert(command.end(), settings.flags.begin(), settings.flags.end());
  TRY(const std::string output, host_.run(command, dump(settings.file) + "\n" + dump(objects)));
  TRY(const Json result, parse_json(output));
  for (const std::string& error : strings_at(result, {"Errors"}))
    block("settings", after(error, "/dev/fd/4: "),
          "remove the setting from Docker's configuration, and restart Docker");
  for (const std::string& warning : strings_at(result, {"Warnings"}))
    setting_warnings_.push_back("The setting " + warning + ".");
  for (const Json& rejected : array_at(result, {"Rejected"}))
    block_object(string_at(rejected, {"Kind"}), display_name(rejected),
                 "Panal rejects it: " + after(string_at(rejected, {"Message"}), " desc = "),
                 "recreate it without that option");
  return {};
}

void Examination::check_mounts(const std::string& kind, const std::string& name, const Json& container) {
  for (const Json& mount : array_at(container, {"Mounts"}))
    if (const std::string volume = string_at(mount, {"Name"});
        inventory_.skipped.contains("volume/" + volume))
      block_object(kind, name, "it uses the skipped volume " + volume, "migrate the volume");
}

void Examination::check_container(const Json& container) {
  const std::string name = display_name(container);
  if (is_active(container) && bool_at(container, {"HostConfig", "AutoRemove"}))
    block_object("container", name,
                 "it runs with --rm, so Docker deletes it and its anonymous volumes when it stops",
                 "stop it, and start it again after the migration");
  if (!find_by_id(inventory_.images, string_at(container, {"Image"})))
    block_object("container", name, "its image was removed or is skipped",
                 "recreate it, after saving its files with 'docker export'");
  for (const auto& [network, endpoint] : object_at(container, {"NetworkSettings", "Networks"}))
    if (std::ranges::count(options_.skip, "network/" + std::string(network)) > 0 ||
        inventory_.skipped.contains("network/" + std::string(network)))
      block_object("container", name, "it uses the skipped network " + std::string(network), "disconnect it");
  check_mounts("container", name, container);
}

void Examination::check_task(const Json& container) {
  const std::string service = string_at(container, {"Config", "Labels", "com.docker.swarm.service.name"});
  if (std::ranges::count(options_.skip, service) + std::ranges::count(options_.skip, "service/" + service) >
      0)
    return;
  check_mounts("service", service, container);
}

bool is_immovable_link(const std::string& path, const std::string& docker_root) {
  std::error_code error;  // Usually, it is no link.
  const std::filesystem::path target = std::filesystem::read_symlink(path, error);
  const std::vector dockers = {trace_path(docker_root).back(), trace_path(docker_root + "/volumes").back()};
  if (error) return false;
  const std::string real = trace_path_into(path, dockers).back();
  return target.is_relative() || is_within(real, dockers[0]) || is_within(real, dockers[1]);
}

Result<> Examination::check_volumes() {
  TRY(const JsonArray plugins, read_list(Host::connect(journal_.docker_socket), "/plugins"));
  for (const Json& volume : inventory_.volumes) {
    const std::string name = display_name(volume), driver = string_at(volume, {"Driver"});
    const auto is_driver = [&driver](const Json& plugin) {
      return display_name(plugin) == driver || display_name(plugin) == driver + ":latest";
    };
    if (find_at(volume, {"ClusterVolume"}) || std::ranges::any_of(plugins, is_driver))
      block_object("volume", name, "Panal cannot run the managed plugin " + driver,
                   "copy its data to a local volume");
    if (const std::string data = journal_.docker_root + "/volumes/" + name + "/_data";
        has_local_data(volume) && is_immovable_link(data, journal_.docker_root))
      block_object(
          "volume", name, data + " is a link that would lose its target",
          "replace it with the directory, or with an absolute link to one outside " + journal_.docker_root);
    if (has_local_data(volume) && needs_copy(journal_, name))
      report_.copied_bytes += tree_bytes(journal_.docker_root + "/volumes/" + name + "/_data");
  }
  if (!layout_.needs_data_root) return {};
  std::string remedy = fmt::format("use --data-root {} to copy {}", journal_.data_root,
                                   human_size(static_cast<double>(report_.copied_bytes)));
  if (is_same_mount(journal_.docker_root + "/volumes", journal_.docker_root))
    remedy += fmt::format(
        ", or --data-root {0}/panal to move the data without a copy. With the latter, never delete {0}, as "
        "purging Docker's package may do",
        journal_.docker_root);
  block("host", fmt::format("Docker's volumes and {} are on different file systems", journal_.data_root),
        remedy);
  return {};
}

void Examination::check_swarm(const SwarmInventory& swarm) {
  const std::string own_id = string_at(inventory_.info, {"Swarm", "NodeID"});
  for (const Json& node : swarm.nodes) {
    const std::string name = display_name(node);
    if (string_at(node, {"Status", "State"}) != "ready")
      block("node " + name, "it is not ready",
            "start it, or remove it with 'docker node rm " + id_of(node) + "'");
    if (id_of(node) == own_id && !swarm.secrets.empty() &&
        string_at(node, {"Spec", "Availability"}) != "active")
      block("node " + name, "it accepts no tasks, but only a task can read the secrets",
            "use another manager, or run 'docker node update --availability active " + name + "'");
  }
  if (!array_at(swarm.cluster, {"Spec", "CAConfig", "ExternalCAs"}).empty())
    block("swarm", "its certificates come from an external CA, but the migration creates a new CA",
          "run 'docker swarm ca --rotate', and set up the external CA again afterwards");
  std::set<std::string> templated;
  for (const Json& secret : swarm.secrets) {
    if (string_at(secret, {"Spec", "Templating", "Name"}).empty()) continue;
    const std::string name = display_name(secret);
    templated.insert(name);
    if (!options_.secrets.contains(name))
      block_object("secret", name, "Docker reveals only the result of its template",
                   "supply the template with --secret " + name + "=FILE");
  }
  for (const auto& [name, data] : options_.secrets)
    if (!templated.contains(name)) block("--secret " + name, "no templated secret has this name", "");
  for (const Json& service : swarm.services)
    if (const std::string state = string_at(service, {"UpdateStatus", "State"});
        state == "updating" || state == "rollback_started")
      block("service " + display_name(service), "an update is in progress", "wait for it, or roll it back");
}

// Panal keeps each layer as an archive and unpacked, and Docker needs temporary space to save an image.
Result<> Examination::estimate_costs() {
  const client::Client docker = Host::connect(journal_.docker_socket).with_timeout(kBulkRequestTimeout);
  const bool can_ask_panal = host_.is_panal_responding();
  // The sum of the images' sizes counts a shared layer more than once.
  TRY(const Json usage, docker.get("/system/df?type=image"));
  int64_t image_bytes = 0, largest_bytes = 0;
  for (const Json& image : inventory_.images) {
    if (can_ask_panal && host_.panal().images().inspect_raw(id_of(image))) continue;
    image_bytes += int_at(image, {"Size"});
    largest_bytes = std::max(largest_bytes, int_at(image, {"Size"}));
  }
  if (const int64_t layer_bytes = int_at(usage, {"LayersSize"}); layer_bytes > 0)
    image_bytes = std::min(image_bytes, layer_bytes);
  report_.needed_bytes = 2 * image_bytes + 2 * largest_bytes + report_.copied_bytes + kSpareBytes;

  const bool has_overlay = string_at(inventory_.info, {"Driver"}).starts_with("overlay");
  TRY(const auto sizes, docker.containers().list({.all = true, .with_sizes = true}));
  for (const client::ContainerSummary& container : sizes) {
    if (!find_by_id(inventory_.containers, container.id)) continue;
    report_.needed_bytes += container.writable_bytes;
    if (container.is_active() && !has_overlay)
      report_.switch_seconds += container.total_bytes / kCommitBytesPerSecond;
  }
  report_.free_bytes = free_bytes_at(journal_.data_root);
  if (report_.needed_bytes > report_.free_bytes)
    block("host",
          fmt::format("{} needs {}, but has {} free", journal_.data_root,
                      human_size(static_cast<double>(report_.needed_bytes)),
                      human_size(static_cast<double>(report_.free_bytes))),
          "free space, as with 'docker image prune -a' and 'docker builder prune'");

  int64_t running = 0;
  for (const JsonArray* containers : {&inventory_.containers, &inventory_.other_containers})
    for (const Json& container : *containers) {
      if (!is_active(container)) continue;
      ++running;
      const Json* timeout = find_at(container, {"Config", "StopTimeout"});
      report_.stop_seconds =
          std::max(report_.stop_seconds, timeout && !timeout->is_null() ? int_at(*timeout, {}) : 10);
    }
  report_.switch_seconds +=
      2 + running / 10 + (string_at(inventory_.info, {"Swarm", "NodeID"}).empty() ? 0 : 4);
  return {};
}

}  // namespace

Result<Report> examine(const Host& host, const Layout& layout, const Inventory& inventory,
                       const Options& options) {
  return Examination(host, layout, inventory, options).run();
}

}  // namespace panal::migration
