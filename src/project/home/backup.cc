#include "project/home/backup.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/path.h"
#include "compose/spec/scalars.h"
#include "project/model/requests.h"
#include "project/plan/files.h"
#include "project/state/directory_copy.h"
#include "project/state/survey.h"
#include "sys/tls/sha256_digest.h"

namespace panal::project {

namespace {

constexpr size_t kMaxImportedFiles = 10'000'000;

bool is_within_any(const std::string& path, const std::vector<std::string>& directories) {
  return std::ranges::any_of(directories, std::bind_front(is_within, path));
}

// It follows no link into an excluded path, which may be a share that does not respond.
bool leads_into(const Disk& disk, const std::string& path, const std::vector<std::string>& excluded) {
  const auto read_link = [&](const std::string& link) {
    return is_within_any(link, excluded) ? "" : disk.read_link(link);
  };
  return !excluded.empty() &&
         (is_within_any(path, excluded) || is_within_any(resolve_links("/", path, read_link), excluded));
}

// What is in a directory that a service writes to returns only with that directory. A few files there would
// pass for its data.
class DataDirectories {
 public:
  explicit DataDirectories(const Release& release) {
    const auto add = [&](const Mounts& mounts) {
      for (const auto& [target, mount] : mounts)
        if (mount.is_writable && is_within(mount.source, release.root)) sources_.push_back(mount.source);
    };
    for (const ResolvedService& service : release.services) add(list_mounts(parse_request(service.request)));
    for (const auto& [service, data] : release.swarm_data) add(data.mounts);
  }

  bool contains(const std::string& path) const { return is_within_any(compose::parent_dir(path), sources_); }

 private:
  std::vector<std::string> sources_;
};

Result<Release> read_release_with_files(const Store& store, const HomeRelease& stored) {
  Result<Release> release = read_release_or_inputs(stored);
  if (release) release->files = store.read_manifest(release->manifest).value_or(Manifest());
  return release;
}

// ---- The backup

class DirectoryCopier {
 public:
  DirectoryCopier(const Disk& disk, const HomeBackupRequest& request, const Release& release,
                  DirectoryCopy earlier)
      : disk_(disk),
        excluded_(request.excluded),
        data_(release),
        earlier_(std::move(earlier)),
        copy_{sha256_hex(request.release.content), release.directory, release.root} {
    add_access(release.directory);
  }

  // Also adds the links on the way to the file, which may lead out of the root.
  void add_loaded(std::string path) {
    const auto read_link = [this](const std::string& link) { return disk_.read_link(link); };
    for (std::set<std::string> seen; seen.insert(path).second && !leads_into(disk_, path, excluded_);) {
      std::vector<std::string> links;
      const std::string root = is_within(path, copy_.root) ? copy_.root : compose::parent_dir(path);
      path = resolve_links(root, path, read_link, &links);
      for (const std::string& link : links) add(link);
    }
    add(path);
  }

  void add(const std::string& path) {
    if (data_.contains(path) || leads_into(disk_, path, excluded_)) return;
    const std::string version = disk_.read_version(path);
    if (!version.empty() && version != kOpaqueVersion) copy_.files[path] = version;
    if (!is_link(version) && !disk_.status(path).is_directory()) add_access(path);
    add_access(compose::parent_dir(path));
  }

  const DirectoryCopy& result() const { return copy_; }

 private:
  // What has been deleted keeps the access that an earlier backup has seen.
  void add_access(std::string path) {
    for (; path.size() > 1 && !copy_.access.contains(path); path = compose::parent_dir(path))
      if (const FileStatus status = disk_.target_status(path); status.exists())
        copy_.access[path] = {status.mode, status.uid, status.gid};
      else if (earlier_.access.contains(path))
        copy_.access[path] = earlier_.access.at(path);
  }

  const Disk& disk_;
  const std::vector<std::string>& excluded_;
  const DataDirectories data_;
  const DirectoryCopy earlier_;
  DirectoryCopy copy_;
};

// ---- The restore

class DirectoryRestorer {
 public:
  DirectoryRestorer(const Machine& machine, const HomeBackupRequest& request)
      : machine_(machine),
        disk_(machine.disk),
        request_(request),
        store_(machine, request.project),
        saved_machine_{machine.disk, machine.engine,    machine.mover,
                       machine.now,  request.copy_root, machine.hostname},
        saved_(saved_machine_, request.project) {}

  Result<HomeBackupResponse> run() && {
    TRY(const Fd lock, store_.lock());
    TRY(copy_, read_directory_copy(disk_, saved_));
    // Of a removed project, a new deployment needs only the records.
    const bool is_removed = request_.release.content.empty() && copy_.root.empty();
    for (const char* name : {"/release.json", "/last-run", "/saved"}) TRYV(import_absent(name));
    if (is_removed && !disk_.exists(store_.path() + "/before.json")) TRYV(import_absent("/removed"));
    if (!is_removed) {
      TRYV(import_absent("/content"));
      TRYV(choose_release());
      TRYV(write_files());
      report_missing_files();
    }
    TRYV(merge_ledgers());
    return std::move(out_);
  }

 private:
  template <class... Args>
  void note(fmt::format_string<Args...> format, Args&&... args) {
    out_.notes.push_back("project " + request_.project + " " +
                         fmt::format(format, std::forward<Args>(args)...));
  }

  Result<> import_absent(const std::string& name) const {
    Result<> result;
    const auto import = [&](const std::string& path, const FileStatus& status) {
      const std::string own = store_.path() + path.substr(saved_.path().size());
      if (status.type == FileType::kRegular && !disk_.exists(own))
        result = disk_.save(own, disk_.content_of(path));
      return result ? Disk::Walk::kEnter : Disk::Walk::kStop;
    };
    const bool is_whole = disk_.walk(saved_.path() + name, kMaxImportedFiles, import);
    return is_whole || !result ? result : fail(Code::kInternal, "cannot list " + saved_.path() + name);
  }

  // The directory is the one from which the restored containers have run.
  Result<> choose_release() {
    TRY(const HomeRelease stored, request_.release.content.empty() ? saved_.read_last_release()
                                                                   : Result<HomeRelease>(request_.release));
    is_copy_current_ = stored.content.empty() || copy_.release == sha256_hex(stored.content);
    TRY(release_, read_release_with_files(store_, stored));
    release_ = relocate(std::move(release_), copy_.directory, {});
    if (release_.root.empty())
      std::tie(release_.directory, release_.root) = std::tie(copy_.directory, copy_.root);
    for (const auto& [path, encoded] : release_.inputs.contents) {
      const std::string text = base64_decode(encoded).value_or("");
      loaded_[path] = sha256_hex(text);
      texts_[loaded_[path]] = text;
    }
    return {};
  }

  std::optional<ByteSource> find_content(const std::string& version) const {
    if (!version.empty() && texts_.contains(digest_of(version)))
      return bytes_of(texts_.at(digest_of(version)));
    const auto own = find_stored_file(disk_, store_, version);
    return own ? own : find_stored_file(disk_, saved_, version);
  }

  // The copy has the edits since the release, unless the swarm has had another release since the backup.
  Manifest list_files() const {
    Manifest files = release_.files;
    std::erase_if(files, [this](const auto& entry) { return !find_content(entry.second.version); });
    for (const auto& [path, digest] : loaded_)
      if (ReleaseFile& file = files[path]; !is_link(file.version)) {
        file.version = (file.version.starts_with('x') ? 'x' : 'f') + digest;
        file.is_env |= may_be_env_file(path);
      }
    for (const auto& [path, version] : copy_.files)
      if (find_content(version) && (is_copy_current_ || !files.contains(path))) files[path].version = version;
    return files;
  }

  // Returns the directories above the path that are absent, the outermost first.
  std::vector<std::string> list_absent_parents(const std::string& path) const {
    std::vector<std::string> parents;
    for (std::string parent = compose::parent_dir(path); parent.size() > 1 && !disk_.status(parent).exists();
         parent = compose::parent_dir(parent))
      parents.insert(parents.begin(), parent);
    return parents;
  }

  // An empty directory would pass for the disk or the link that the data waits for.
  bool must_wait(const std::string& path) const {
    const std::vector<std::string> parents = list_absent_parents(path);
    return leads_into(disk_, path, request_.awaited) ||
           (!parents.empty() && std::ranges::any_of(request_.awaited, [&parents](const std::string& data) {
             return is_within(data, parents.front());
           }));
  }

  // Only root can enter the data root, so the files there are readable for every user of a container.
  FileAccess choose_access(const std::string& path, bool is_private) const {
    const bool is_protected = is_within(path, machine_.data_root);
    FileAccess access = copy_.access.contains(path) ? copy_.access.at(path) : FileAccess();
    const bool is_mode_known = copy_.access.contains(path) && (is_protected || !release_.is_in_data_root);
    if (is_private && !is_mode_known && !is_protected) access.mode &= 0700;
    return access;
  }

  Result<> write_file(const Ledger& planned, const std::string& path, const std::string& version) const {
    for (const std::string& parent : list_absent_parents(path))
      TRYV(disk_.make_owned_directory(
          parent, copy_.access.contains(parent) ? copy_.access.at(parent) : FileAccess{.mode = 0755}));
    return disk_.write(planned.root, path, kind_of(version), *find_content(version),
                       choose_access(path, planned.private_files.contains(path)));
  }

  // A restore replaces no file, so all are seeds. A file outside the project's root needs a goal of its own.
  std::map<std::string, Goal> make_goals(const Manifest& files, bool are_links) const {
    std::map<std::string, Goal> goals;
    for (auto [path, file] : files) {
      if (is_link(file.version) != are_links || leads_into(disk_, path, request_.excluded)) continue;
      const std::string root = is_within(path, release_.root) ? release_.root : compose::parent_dir(path);
      file.is_seed = true;
      goals.try_emplace(root, Release{.directory = root, .root = root}).first->second.intent.seeds[path] =
          file;
    }
    return goals;
  }

  // It writes as many as it can.
  Result<> write_files() {
    const DataDirectories data(release_);
    const Manifest files = list_files();
    std::vector<std::string> errors;
    // Other paths may lead through the links.
    for (const bool are_links : {true, false})
      for (const auto& [root, goal] : make_goals(files, are_links)) {
        TRY(const Plan plan, make_plan(machine_, store_, HomeState(), goal));
        for (const auto& [path, version] : plan.ledger.pending)
          if (must_wait(path))
            is_waiting_ = true;
          else if (data.contains(path))
            errors.push_back(path + " belongs to a writable mount, which has not returned with it");
          else if (const Result<> written = write_file(plan.ledger, path, version); !written)
            errors.push_back(written.error().message);
      }
    if (!errors.empty()) note("lacks {} of its files: {}", errors.size(), errors.front());
    return {};
  }

  void report_missing_files() {
    if (is_waiting_) return;
    if (leads_into(disk_, release_.directory, request_.excluded))
      return note(
          "gets no files, because {} is on a share that does not respond, or that the original of this "
          "rehearsal may use",
          release_.directory);
    if (copy_.root.empty())
      note(
          "has got back its Compose and env files in {}, but the backup has no record of their owners, and "
          "no other files outside its mounts",
          release_.directory);
    else if (!is_copy_current_)
      note("was deployed after the backup, and has the newer Compose files: deploy it again");
    const Result<compose::Project> project = compose::load_recorded_project(release_.inputs);
    if (!project) return;
    for (const YamlEntry& service : project->section("services").entries)
      for (const std::string& path : list_build_paths(*project, service.value))
        if (!leads_into(disk_, path, request_.excluded) && !disk_.exists(path)) {
          note("lacks {}, which the build of service {} needs: put it back, or deploy from your copy", path,
               service.key);
          break;
        }
  }

  // A record is worth keeping if it describes the disk.
  Result<> merge_ledgers() const {
    TRY(Ledger own, store_.read_ledger());
    TRY(Ledger saved, saved_.read_ledger());
    if (saved.directory.empty()) saved = describe_release();
    if (saved.directory.empty()) return {};
    const bool has_moved = !release_.directory.empty() && own.directory != saved.directory;
    if (own.directory.empty() || has_moved)
      own = {.directory = saved.directory, .root = saved.root, .images = own.images};
    if (own.directory != saved.directory) return {};

    for (const auto& [path, record] : saved.files)
      if (!own.files.contains(path) || (!leads_into(disk_, path, request_.excluded) &&
                                        own.files.at(path).version != disk_.read_version(path)))
        own.files[path] = record;
    own.private_files.merge(saved.private_files);
    own.inputs.merge(saved.inputs);
    own.images.merge(saved.images);
    for (const ResolvedService& service : release_.services)
      if (std::ranges::count(own.restored_images, service.image_id) == 0)
        own.restored_images.push_back(service.image_id);
    own.inodes.clear();  // The restored directories have others.
    return store_.write_ledger(own);
  }

  // For a backup without a ledger. The env files may be the node's own, so they get no record.
  Ledger describe_release() const {
    Ledger ledger{.directory = release_.directory, .root = release_.root};
    for (const auto& [path, digest] : loaded_)
      if (!release_.manifest.empty() && !may_be_env_file(path))
        ledger.files[path] = {static_cast<char>(FileKind::kRegular) + digest};
    return ledger;
  }

  const Machine& machine_;
  Disk& disk_;
  const HomeBackupRequest& request_;
  const Store store_;
  const Machine saved_machine_;
  const Store saved_;  // the backup's
  DirectoryCopy copy_;
  bool is_copy_current_ = false, is_waiting_ = false;
  Release release_;
  std::map<std::string, std::string> loaded_;  // the digests of what the release was loaded from, by path
  std::map<std::string, std::string> texts_;   // of those files, by digest
  HomeBackupResponse out_;
};

}  // namespace

Result<> copy_directory(const Machine& machine, const HomeBackupRequest& request) {
  const Store store(machine, request.project);
  TRY(const std::string known, store.read_directory());
  if (leads_into(machine.disk, known, request.excluded))
    return fail(Code::kUnavailable, "the share of " + known + " does not respond");
  TRY(const HomeState home, survey_home(machine, store, request.release));
  TRY(Release release, read_release_with_files(store, request.release));
  release = relocate(std::move(release), home.directory, home.list_mounted_paths());
  if (release.root.empty()) return {};

  // A damaged record only loses the access of deleted files.
  DirectoryCopier copier(machine.disk, request, release,
                         read_directory_copy(machine.disk, store).value_or(DirectoryCopy()));
  for (const auto& [path, file] : release.files) copier.add(path);
  for (const auto& [path, content] : release.inputs.contents) copier.add_loaded(path);
  // Someone may have run Compose with further files since.
  for (const std::vector<std::string>* paths : {&home.compose_files, &home.env_files})
    for (const std::string& path : *paths)
      if (is_within(path, release.root)) copier.add_loaded(path);
  copier.add_loaded(release.directory + "/.env");
  return write_directory_copy(machine.disk, store, copier.result());
}

Result<HomeBackupResponse> restore_directory(const Machine& machine, const HomeBackupRequest& request) {
  return DirectoryRestorer(machine, request).run();
}

// Only the release from which a container was made has its files.
Result<HomeBackupResponse> complete_containers(const Machine& machine, const HomeBackupRequest& request) {
  TRY(const HomeRelease last, Store(machine, request.project).read_last_release());
  TRY(const std::vector<Container> containers, machine.engine.list_containers(request.project));
  OwnerIds ids;
  for (const Container& container : containers) ids.try_emplace(container.service, container.id);
  HomeBackupResponse out;
  for (const HomeRelease* stored : {&request.release, &last}) {
    TRY(const Release release, read_release(*stored));
    for (const Container& container : containers) {
      const ResolvedService* service = release.find(container.service);
      if (!service || service->files.empty() || !request.incomplete.contains(container.id) ||
          std::ranges::count(out.completed, container.id) > 0)
        continue;
      if (std::ranges::count(list_config_hashes(*service, ids), request.incomplete.at(container.id)) == 0)
        continue;
      TRYV(machine.engine.inject(container.id, decode_injected_files(*service)));
      out.completed.push_back(container.id);
    }
  }
  return out;
}

}  // namespace panal::project
