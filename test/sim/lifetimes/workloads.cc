#include "sim/lifetimes/workloads.h"

#include "base/text.h"
#include "compose/plan/labels.h"

namespace panal::lifetime_sim {

std::string locate_source(const project::Mount& mount) {
  return mount.is_path() ? mount.source : kDataRoot + "/volumes/" + mount.source + "/_data";
}

std::string SimContainer::owner_id() const {
  const std::string mode = string_at(host_config, {"NetworkMode"});
  return mode.starts_with("container:") ? mode.substr(mode.find(':') + 1) : "";
}

std::string SimContainer::directory() const {
  return string_at(config, {"Labels", compose::label::kWorkingDir});
}

Json SimContainer::inspect() const {
  JsonArray shown;
  for (const auto& [target, mount] : mounts)
    shown.push_back(JsonObject{{"Type", mount.is_path() ? "bind" : "volume"},
                               {"Name", mount.is_path() ? "" : mount.source},
                               {"Source", locate_source(mount)},
                               {"Destination", target},
                               {"RW", mount.is_writable}});
  JsonObject out;
  out["Id"] = id;
  out["Name"] = "/" + name;
  out["Image"] = image.id;
  out["Created"] = rfc3339_nano(created);
  out["Config"] = config;
  out["HostConfig"] = host_config;
  out["Mounts"] = std::move(shown);
  out["State"] = JsonObject{{"Status", runs()                  ? "running"
                                       : is_restarting         ? "restarting"
                                       : started == WallTime() ? "created"
                                                               : "exited"},
                            {"Running", runs() || is_restarting},
                            {"Pid", pid},
                            {"ExitCode", has_crashed ? 1 : 0},
                            {"StartedAt", rfc3339_nano(started)}};
  out["GraphDriver"].emplace_object()["Data"].emplace_object()["UpperDir"] = layer();
  JsonObject& settings = out["NetworkSettings"].emplace_object();
  settings["Networks"] = networks;
  if (runs()) settings["Ports"] = object_at(host_config, {"PortBindings"});
  return out;
}

// The engine creates an absent source as a directory, and a container keeps its mount points.
Result<> Workloads::mount(SimContainer& container) {
  container.held.clear();
  for (const auto& [target, mount] : container.mounts) {
    const std::string path = locate_source(mount);
    const InodePtr source = disk_.find(path) ? disk_.find(path) : disk_.make_directories(path);
    if (!source) return fail(sys_error(ENOTDIR, "mkdir", path));
    InodePtr& point = disk_.views[container.layer()][target];
    if (!point) point = disk_.make_inode(source->status.type, *source);
    if (point->status.type != source->status.type) return fail(sys_error(ENOTDIR, "mount", path));
    container.held[target] = source;
  }
  return {};
}

Texts Workloads::read_files(const SimContainer& container) const {
  Texts texts;
  for (const auto& [target, mount] : container.mounts)
    if (!mount.is_writable || target == kSettingsTarget)
      for (const auto& [path, file] : MemoryDisk::list_files(disk_.find(mount.source), target))
        texts[path] = file->content;
  return texts;
}

Result<> Workloads::start(SimContainer& container, int owner_pid) {
  TRYV(mount(container));
  container.started = host_.now += 1ms;
  container.pid = ++last_pid_;
  container.owner_pid = owner_pid;
  container.read = read_files(container);
  disk_.views["/proc/" + std::to_string(container.pid) + "/root"] = container.held;

  const SimImage& image = container.image;
  const InodePtr data =
      container.held.contains(image.data_path) ? container.held.at(image.data_path) : nullptr;
  const auto read = [&data](const std::string& name) {
    return data && data->children.contains(name) ? data->children.at(name)->content : "";
  };
  ServiceRun run{container.service, string_at(container.config, {"Image"}), image, container.mounts,
                 read(kRowsFile)};
  run.read = container.read;
  if (!run.rows.empty()) run.modified = data->children.at(kRowsFile)->status.modified;
  for (const std::string& row : split(run.rows, ','))
    run.newest_row = static_cast<int>(parse_int(row).value_or(run.newest_row));
  run.has_crashed = image.is_broken || parse_int(read(kFormatFile)).value_or(0) > image.format;
  starts.push_back(last_runs[container.service] = run);

  container.is_stopped = container.is_restarting = false;
  container.has_crashed = run.has_crashed;
  if (container.has_crashed) {
    end(container);
  } else if (data && image.format > 1 && !disk_.is_full(*data)) {
    InodePtr& file = data->children[kFormatFile] = disk_.make_inode(project::FileType::kRegular, *data);
    file->content = std::to_string(image.format);
  }
  write_row(container);
  return {};
}

void Workloads::end(SimContainer& container) {
  disk_.views.erase("/proc/" + std::to_string(container.pid) + "/root");
  container.pid = 0;
  container.conduct.has_connections = false;
  container.held.clear();
}

void Workloads::write_row(const SimContainer& container) {
  const auto held = container.held.find(container.image.data_path);
  if (!container.runs() || held == container.held.end()) return;
  Inode& directory = *held->second;
  if (directory.is_deleted || disk_.is_full(directory)) return;
  InodePtr& file = directory.children[kRowsFile];
  if (!file) file = disk_.make_inode(project::FileType::kRegular, directory);
  disk_.overwrite(*file, (file->content.empty() ? "," : file->content) + std::to_string(++last_row_) + ",");
  last_runs[container.service].newest_row = last_row_;
  last_runs[container.service].modified = file->status.modified;
}

}  // namespace panal::lifetime_sim
