#include "project/plan/files.h"

#include <algorithm>
#include <ranges>

#include "base/path.h"
#include "compose/spec/scalars.h"
#include "project/model/requests.h"
#include "sys/tls/sha256_digest.h"

namespace panal::project {

// The first row that applies decides.
FileVerdict judge_file(const ReleaseFile* wanted, const FileFacts& facts) {
  using enum FileVerdict;
  const bool is_absent = facts.on_disk.empty();
  // Another project may use a file outside the directory.
  if (!wanted && (!facts.is_untouched || !facts.is_in_directory)) return kKeep;
  if (!wanted)
    return facts.record->is_written || (facts.record->is_sent && !facts.goes_back) ? kWrite : kKeep;
  if (wanted->is_seed) return is_absent ? kWrite : kKeep;
  if (facts.on_disk == wanted->version || facts.is_untouched) return kWrite;
  if (wanted->is_observed) return is_absent && facts.is_restored ? kWrite : kKeep;
  if (is_absent) return kWrite;
  if (facts.is_named) return kOverwrite;
  if (facts.record && facts.record->version == wanted->version) return kKeep;
  // A repository often has placeholders and templates, where the node has the real passwords and settings.
  return wanted->is_env || (facts.is_in_writable_mount && !facts.record) ? kWithhold : kOverwrite;
}

FileFacts read_file_facts(const Store& store, const Ledger& ledger, const FileVersions& named,
                          const std::string& path, std::string on_disk) {
  FileFacts facts{.on_disk = std::move(on_disk), .is_named = named.contains(path)};
  const auto knows = [&](const Ledger& some) {
    return some.files.contains(path) && some.files.at(path).version == facts.on_disk;
  };
  if (ledger.files.contains(path)) facts.record = ledger.files.at(path);
  const bool is_seen = facts.is_named && !named.at(path).empty();
  facts.is_untouched = is_seen ? named.at(path) == facts.on_disk : knows(ledger);
  // The projects of a repository share its files.
  if (!facts.is_untouched && !is_seen && !facts.on_disk.empty() && !is_within(path, ledger.directory))
    facts.is_untouched = std::ranges::any_of(store.list_others(), [&](const Store& other) {
      return knows(other.read_ledger().value_or(Ledger()));
    });
  return facts;
}

std::string read_planned_version(const Disk& disk, const Plan& plan, const std::string& path) {
  return plan.files.contains(path) ? plan.files.at(path).after : disk.read_version(path);
}

std::string resolve_planned_links(const PlanInput& input, const Plan& plan, const std::string& path,
                                  std::vector<std::string>* links) {
  const Manifest& files = input.goal.release.files;
  const auto read_link = [&](const std::string& link) {
    const bool changes = plan.files.contains(link) && plan.files.at(link).is_change();
    return !changes ? input.machine.disk.read_link(link) : files.contains(link) ? files.at(link).link : "";
  };
  return resolve_links(input.goal.release.root, path, read_link, links);
}

std::vector<std::string> list_writable_sources(const PlanInput& input, const Plan& plan) {
  std::vector<std::string> sources;
  for (const ResolvedService& service : input.goal.release.services)
    for (const auto& [target, mount] : list_mounts(parse_request(service.request)))
      if (mount.is_writable && is_within(mount.source, input.goal.release.root))
        sources.push_back(resolve_planned_links(input, plan, mount.source));
  return sources;
}

std::vector<std::string> list_small_files(const Disk& disk, const std::string& path) {
  std::vector<std::string> files;
  const bool is_small = disk.walk(
      path, 2 * compose::kMaxSmallFilesInMount, [&](const std::string& found, const FileStatus& status) {
        if (status.type == FileType::kRegular || status.type == FileType::kLink) files.push_back(found);
        const bool is_large = !status.is_directory() && status.size > compose::kMaxSmallFileBytes;
        return is_large || files.size() > compose::kMaxSmallFilesInMount ? Disk::Walk::kStop
               : found.ends_with("/.git")                                ? Disk::Walk::kSkip
                                                                         : Disk::Walk::kEnter;
      });
  return is_small ? files : std::vector<std::string>();
}

namespace {

class FilePlanner {
 public:
  FilePlanner(const PlanInput& input, Plan& plan)
      : input_(input),
        disk_(input.machine.disk),
        release_(input.goal.release),
        plan_(plan),
        earlier_(plan.ledger),
        writable_(list_writable_sources(input, plan)) {
    // The disk may lack the links of the release.
    const auto read_link = [this](const std::string& path) {
      return release_.files.contains(path) ? release_.files.at(path).link : disk_.read_link(path);
    };
    for (const ResolvedService& service : release_.services)
      for (const auto& [target, mount] : list_mounts(parse_request(service.request))) {
        if (!is_within(mount.source, release_.root)) continue;
        std::vector<std::string> paths = {mount.source};
        mounted_.emplace(service.name, resolve_links(release_.root, mount.source, read_link, &paths));
        for (const std::string& path : paths) mounted_.emplace(service.name, path);
      }
  }

  void run() {
    Manifest wanted = release_.files;
    wanted.insert(input_.goal.intent.seeds.begin(), input_.goal.intent.seeds.end());
    add_loaded_files(wanted);
    std::set<std::string> paths;
    for (const auto& [path, file] : wanted) paths.insert(path);
    // Containers that were found running may need files that their release does not name.
    for (const auto& [path, record] : earlier_.files)
      if (!input_.goal.keeps_other_files && !release_.is_captured) paths.insert(path);
    if (const auto& users = input_.goal.file_users)
      std::erase_if(paths, [&](const std::string& path) { return !is_mounted(path, &*users); });
    // The files of a directory come before it.
    for (const std::string& path : std::views::reverse(paths))
      if (is_within(path, release_.root)) plan_file(path, wanted.contains(path) ? &wanted.at(path) : nullptr);
  }

 private:
  // The source has exactly what the project was loaded from, also where the node has kept its own version.
  void add_loaded_files(Manifest& wanted) const {
    for (const auto& [loaded, content] : release_.inputs.contents) {
      const std::string path = resolve_planned_links(input_, plan_, loaded), found = disk_.read_version(path);
      const bool is_lost = found.empty() && input_.goal.restores_files;
      if (release_.is_captured || (wanted.contains(loaded) && !is_lost)) continue;
      const char kind = found.starts_with('x') ? 'x' : 'f';
      const ReleaseFile file{.version = kind + sha256_hex(base64_decode(content).value_or("")),
                             .is_env = may_be_env_file(path),
                             .is_observed = true};
      if (is_lost || !wanted.contains(path)) wanted[path] = file;
    }
  }

  // Null stands for all services.
  bool is_mounted(const std::string& path, const std::vector<std::string>* users) const {
    return std::ranges::any_of(mounted_, [&](const auto& entry) {
      return is_within(path, entry.second) && (!users || std::ranges::count(*users, entry.first) > 0);
    });
  }

  // A file can take the place of a directory whose files all go.
  std::string read_version(const std::string& path) const {
    const auto is_deleted = [this](const std::string& found, const FileStatus& status) {
      const bool goes = plan_.files.contains(found) && plan_.files.at(found).after.empty();
      return status.is_directory() || goes ? Disk::Walk::kEnter : Disk::Walk::kStop;
    };
    const bool is_emptied = disk_.status(path).is_directory() && disk_.walk(path, kMaxSentFiles, is_deleted);
    return is_emptied ? "" : disk_.read_version(path);
  }

  void plan_file(const std::string& path, const ReleaseFile* wanted) {
    const std::string found = read_version(path);
    FileFacts facts = wanted && wanted->version == found
                          ? FileFacts{found}
                          : read_file_facts(input_.store, earlier_, input_.goal.intent.named, path, found);
    facts.is_in_writable_mount = std::ranges::any_of(writable_, std::bind_front(is_within, path));
    facts.is_in_directory = is_within(path, release_.directory);
    facts.goes_back = input_.goal.goes_back;
    facts.is_restored = input_.goal.restores_files;
    const FileVerdict verdict = judge_file(wanted, facts);
    const bool stays = verdict == FileVerdict::kKeep || verdict == FileVerdict::kWithhold;
    const FileStep& step = plan_.files[path] = {.before = found,
                                                .after = stays    ? found
                                                         : wanted ? wanted->version
                                                                  : "",
                                                .saves_copy = verdict == FileVerdict::kOverwrite};
    record(path, wanted, step);
    if (step.is_change()) check_change(path, wanted, step);
    if (stays && wanted && !wanted->is_observed && !wanted->is_seed) report_kept(path, verdict);
  }

  void record(const std::string& path, const ReleaseFile* wanted, const FileStep& step) {
    Ledger& ledger = plan_.ledger;
    if (!wanted && !step.is_change()) {
      // The sender still has a file that an earlier release lacks.
      if (!input_.goal.goes_back) ledger.files.erase(path);
    } else if (!wanted || (!wanted->is_seed && (step.is_change() || !wanted->is_observed))) {
      FileRecord& record = ledger.files[path];
      record.version = wanted ? wanted->version : "";
      record.is_written |= step.is_change() && step.before.empty() && !wanted->is_env && !wanted->is_observed;
    }
    if (!step.is_change()) return;
    ledger.pending[path] = step.after;
    // A file that returns gets the access that it had when Panal removed it.
    if (const FileStatus status = disk_.status(path); step.after.empty() && status.is_private())
      ledger.private_files[path] = {status.mode & 0777, status.uid, status.gid};
    else if (wanted && (wanted->is_private || (wanted->is_env && !is_mounted(path, nullptr))))
      ledger.private_files.try_emplace(path, FileAccess{.mode = 0600});
    else if (wanted && !wanted->is_observed && !input_.goal.intent.named.empty())
      ledger.private_files.erase(path);
  }

  void check_change(const std::string& path, const ReleaseFile* wanted, const FileStep& step) {
    if (step.before == kOpaqueVersion)
      plan_.obstacles.push_back(
          {Code::kConflict, "cannot replace " + path + ", because Panal could not keep a copy of it"});
    if (!is_within(resolve_planned_links(input_, plan_, compose::parent_dir(path)), release_.root))
      plan_.obstacles.push_back(
          {Code::kForbidden, "cannot write " + path + ": a link on its way leads out of " + release_.root});
    const FileVersions& named = input_.goal.intent.named;
    if (step.saves_copy)
      plan_.consequences.push_back(
          {ConsequenceKind::kOverwritesEdit, path + step.before,
           path +
               (named.contains(path) && !named.at(path).empty() ? " is not the version that you have edited"
                                                                : " differs on the node") +
               ", and is replaced. That version is kept as " +
               input_.store.name_saved_copy(path, step.before) + "."});
    // An existing file keeps its mode, because a container may depend on that.
    const FileStatus status = disk_.status(path);
    const bool is_exposed = status.type == FileType::kRegular && !status.is_private() &&
                            !is_within(path, input_.machine.data_root);
    if (is_exposed && wanted && wanted->is_private && !wanted->is_observed)
      plan_.consequences.push_back(
          {ConsequenceKind::kExposesFile, path,
           path + " is private in your copy, but every user of the node can read the file that it replaces. "
                  "To keep it private, first run \"chmod o-r\" on that file."});
  }

  void report_kept(const std::string& path, FileVerdict verdict) {
    const std::string advice = "Edit it on the node, or remove it there to use yours";
    if (input_.goal.goes_back)
      plan_.warnings.push_back(path + " was edited on the node, and stays as it is");
    else if (verdict == FileVerdict::kWithhold)
      plan_.consequences.push_back(
          {ConsequenceKind::kWithholdsChange, path,
           "The node keeps its own version of " + path + ", which differs from your copy. " + advice + "."});
    else
      plan_.warnings.push_back(path + " differs from your copy, and stays as it is. " + advice);
  }

  const PlanInput& input_;
  const Disk& disk_;
  const Release& release_;
  Plan& plan_;
  const Ledger earlier_;
  const std::vector<std::string> writable_;
  std::multimap<std::string, std::string> mounted_;  // the sources, by service
};

}  // namespace

void plan_files(const PlanInput& input, Plan& plan) { FilePlanner(input, plan).run(); }

}  // namespace panal::project
