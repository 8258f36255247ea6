#include "project/home/directory.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/path.h"

namespace panal::project {

bool is_in_data_root(const Machine& machine, const std::string& directory) {
  return is_within(directory, machine.data_root + "/projects");
}

namespace {

class DirectoryChooser {
 public:
  DirectoryChooser(const Machine& machine, const Store& store, const HomeState& home,
                   const PrepareRequest& request)
      : machine_(machine),
        disk_(machine.disk),
        store_(store),
        home_(home),
        request_(request),
        source_(request.source) {}

  Result<DirectoryChoice> choose() && {
    TRY(out_.path, find());
    if (const std::string volume = find_volume(out_.path); !volume.empty())
      return fail(
          Code::kConflict,
          fmt::format(
              "{} is in the volume {}, whose removal would delete the project: use a directory outside it",
              out_.path, volume));
    out_.is_source = is_source(out_.path);
    return std::move(out_);
  }

 private:
  bool is_source(const std::string& path) const {
    return !source_.directory_id.empty() && !path.empty() && disk_.identify(path) == source_.directory_id;
  }

  std::string find_volume(const std::string& path) const {
    for (const std::string& parent :
         {machine_.data_root + "/volumes/", std::string("/var/lib/docker/volumes/")})
      if (path.starts_with(parent)) return split(path.substr(parent.size()), '/').front();
    return "";
  }

  // Returns the source of a mount below the path that a service has written to, or an empty string.
  std::string find_data_below(const std::string& path) const {
    const auto find_in = [&](const std::string& service) -> std::string {
      for (const auto& [target, mount] : home_.find_last_run(service)->sources)
        if (mount.is_writable && is_within(mount.source, path)) return mount.source;
      return "";
    };
    std::string found;
    for (const auto& [service, containers] : home_.containers) found = std::max(found, find_in(service));
    for (const auto& [service, record] : home_.last_runs) found = std::max(found, find_in(service));
    return found;
  }

  Result<std::string> find() {
    if (!request_.directory.empty()) {
      if (!request_.directory.starts_with('/') || clean_path(request_.directory).empty())
        return fail(Code::kInvalid, "--directory needs an absolute path on the project's node");
      return clean_absolute_path(request_.directory);
    }
    const std::string& known = home_.directory;
    const std::string volume = find_volume(known);
    if (const std::string data = volume.empty() ? ""
                                                : find_data_below(known.substr(
                                                      0, known.find("/" + volume + "/") + volume.size() + 1));
        !data.empty())
      return fail(
          Code::kConflict,
          fmt::format("the project has its data in the volume {}, whose removal would delete that: stop the "
                      "project, copy {} to another directory, and run \"panal deploy --directory .\" there",
                      volume, known));
    const bool is_local = is_source(source_.directory);
    const bool is_present = (home_.is_deployed && !home_.is_elsewhere) || !home_.containers.empty();
    if (known.empty() || !volume.empty() || (!is_present && (is_local || !disk_.exists(known))))
      return is_local ? source_.directory : name_new_directory();
    if (is_source(known)) return known;
    if (is_local) return choose_between_local_directories();
    if (is_present && is_gone() && has_had_files())
      return fail(
          Code::kConflict,
          fmt::format("the project {0} runs from {1}, which is gone. If its disk is absent, mount that. "
                      "Otherwise, run \"panal deploy\" once with --directory, also for the URL of a "
                      "repository, and name the path that it has now, or {1} to create it again",
                      store_.project(), known));
    return known;
  }

  bool is_gone() const {
    return !is_in_data_root(machine_, home_.directory) && is_directory_gone(disk_, home_);
  }

  // A tool such as Portainer has the Compose files only inside its own container.
  bool has_had_files() const {
    const auto has_vanished = [this](const std::string& path) {
      return is_within(path, home_.directory) && !disk_.exists(path);
    };
    return !home_.awaits_source() || std::ranges::any_of(home_.list_mounted_paths(), has_vanished);
  }

  Result<std::string> choose_between_local_directories() {
    const std::string &known = home_.directory, &other = source_.directory;
    const auto refuse = [&](const std::string& cause) {
      return fail(
          Code::kConflict,
          fmt::format("the project {0} runs from {1}, {3}. Add --directory {2} to run it from here, or "
                      "--directory {1} to send the files there. If this is another project, name it with -p",
                      store_.project(), known, other, cause));
    };
    if (is_gone()) {
      if (!find_data_below(known).empty())
        return refuse("which is gone, and " + other + " may lack its latest data");
      out_.consequences.push_back(
          {ConsequenceKind::kNewDirectory, other,
           fmt::format("The project moves from {}, which is gone, to {}.", known, other)});
      return other;
    }
    const auto origin = decode_json<ReleaseOrigin>(request_.current.origin).value_or(ReleaseOrigin());
    const bool has_sent_before = origin.copy == machine_.hostname + ":" + other;
    if (const std::string data = has_sent_before ? "" : find_own_data(); !data.empty())
      return refuse("but " + other + " has data of its own in " + data);
    return known;
  }

  // Git decides what would be sent, so a repository needs its tree first. Without it, a file that is mounted
  // by its name is sent.
  std::string find_own_data() const {
    const std::string repository = disk_.find_repository(source_.directory);
    if (!repository.empty() && !source_.tree) return "";
    const PathMove move(home_.directory, home_.previous ? home_.previous->root : home_.directory,
                        source_.directory);
    const auto is_no_data = [&](const std::string& path, const FileStatus& status) {
      const bool is_tracked =
          !repository.empty() && source_.tree->versions.contains(clean_path(path.substr(repository.size())));
      return status.is_directory() || is_placeholder(path) || is_tracked ? Disk::Walk::kEnter
                                                                         : Disk::Walk::kStop;
    };
    for (const std::string& source : home_.list_mounted_paths()) {
      const std::string path = move(source);
      const bool is_sent = repository.empty() && !disk_.target_status(path).is_directory();
      if (path != source && find_data_below(source) >= source && !is_sent &&
          !disk_.walk(path, kMaxSentFiles, is_no_data))
        return path;
    }
    return "";
  }

  std::string name_new_directory() const {
    if (!source_.tree) return "";
    const std::string parent = machine_.data_root + "/projects/";
    const std::string below =
        source_.tree->subdirectory.empty() ? "" : "/" + clean_path(source_.tree->subdirectory);
    const std::string shared = parent + source_.tree->repository + below;
    // Two projects from the same files must not share their data.
    const auto has_it = [&shared](const Store& other) { return other.read_directory() == shared; };
    const bool is_free = !below.empty() && is_valid_name(source_.tree->repository, 1) &&
                         std::ranges::none_of(store_.list_others(), has_it);
    return is_free ? shared : parent + store_.project() + below;
  }

  const Machine& machine_;
  const Disk& disk_;
  const Store& store_;
  const HomeState& home_;
  const PrepareRequest& request_;
  const Source& source_;
  DirectoryChoice out_;
};

}  // namespace

Result<DirectoryChoice> choose_directory(const Machine& machine, const Store& store, const HomeState& home,
                                         const PrepareRequest& request) {
  return DirectoryChooser(machine, store, home, request).choose();
}

}  // namespace panal::project
