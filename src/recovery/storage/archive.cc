#include "recovery/storage/archive.h"

#include <fmt/core.h>

#include <algorithm>

#include "model/backups_json.h"
#include "recovery/storage/history.h"

namespace panal {

static constexpr size_t kMaxManifestBytes = 64 << 20, kMaxSwarmStateBytes = 1 << 30;
static constexpr const char* kManifestFile = "manifest.json";
static constexpr const char* kSwarmFile = "swarm.backup";
// With this line, `panal swarm restore` accepts the file.
static constexpr std::string_view kSwarmFileHeader = "panal swarm backup\n";

static std::string index_path(const char* file) { return fmt::format("{}/backup/{}", kResticFilesDir, file); }

RepositoryAccess BackupArchive::access(const std::string& repository) const {
  return {target_, repository,
          repository == kIndexRepository ? key_ : host_.sha256_hex(repository + ":" + key_), host_name(),
          jobs_.hosts};
}

std::string BackupArchive::repository_name(const BackupItem& item) const {
  std::string name = item.name;
  // The versions of an image share their layers.
  if (item.kind == BackupKind::kImage) name = name.substr(0, name.find('@'));
  if (const size_t colon = name.rfind(':');
      item.kind == BackupKind::kImage && colon != name.npos && name.find('/', colon) == name.npos)
    name.resize(colon);
  const std::string digest = host_.sha256_hex(
      fmt::format("{}\n{}\n{}", name_of(item.kind), item.is_per_node() ? item.node_id : "", name));

  name = name.substr(item.kind == BackupKind::kBind ? 1 : 0, 100);
  std::ranges::replace_if(name, [](unsigned char c) { return !std::isalnum(c) && c != '_'; }, '-');
  const char* prefix = item.kind == BackupKind::kImage  ? "image"
                       : item.kind == BackupKind::kBind ? "bind"
                                                        : "volume";
  return fmt::format("{}-{}-{}", prefix, name, digest.substr(0, 16));
}

Error BackupArchive::explain(Error error) const {
  if (error.is(kRepositoryMissing))
    error.message =
        "there are no backups at " + target_.url +
        (target_.is_directory() ? ": if that directory is on a share or a disk, mount it first" : "");
  else if (error.is(kWrongRepositoryPassword))
    error.message = "the recovery key does not open the backups at " + target_.url;
  else if (error.code != Code::kUnsupported)
    return wrap(target_.url, std::move(error));
  return error;
}

Task<Result<>> BackupArchive::create_if_missing() {
  Repository index = repository(kIndexRepository);
  if (auto created = co_await index.create_if_missing(); !created) co_return fail(explain(created.error()));
  if (target_.is_sftp() && target_.known_hosts.empty()) target_.known_hosts = index.learned_host_key();
  co_return Result<>{};
}

static std::set<std::string> values_in_tags(const std::vector<std::string>& tags, std::string_view prefix) {
  std::set<std::string> values;
  for (const std::string& tag : tags)
    if (tag.starts_with(prefix)) values.insert(tag.substr(prefix.size()));
  return values;
}

static std::string value_in_tags(const std::vector<std::string>& tags, std::string_view prefix) {
  const std::set<std::string> values = values_in_tags(tags, prefix);
  return values.empty() ? "" : *values.begin();
}

static int64_t number_in_tags(const std::vector<std::string>& tags, std::string_view prefix) {
  return parse_int(value_in_tags(tags, prefix)).value_or(0);
}

Task<Result<std::vector<BackupSummary>>> BackupArchive::list() {
  Repository index = repository(kIndexRepository);
  const auto snapshots = co_await index.list();
  if (!snapshots) co_return fail(explain(snapshots.error()));
  if (target_.is_sftp() && target_.known_hosts.empty()) target_.known_hosts = index.learned_host_key();

  std::vector<BackupSummary> backups;
  for (const ResticSnapshot& snapshot : *snapshots) {
    // A snapshot without this tag is not Panal's.
    const int64_t started = number_in_tags(snapshot.tags, "started=");
    if (started <= 0) continue;
    // Releases before 0.15.0 order the backups by this time, and advance it past that of a wrong clock.
    const int64_t sequence = number_in_tags(snapshot.tags, "sequence=");
    const WallTime time{Duration(started)};
    backups.push_back({.id = snapshot.id.substr(0, kShortSnapshotIdLength),
                       .time = sequence == 0 ? std::min(time, snapshot.time) : time,
                       .is_complete = std::ranges::count(snapshot.tags, "complete") > 0,
                       .item_count = number_in_tags(snapshot.tags, "items="),
                       .size_bytes = number_in_tags(snapshot.tags, "bytes="),
                       .writer = snapshot.hostname,
                       .sequence = sequence == 0 ? started : sequence,
                       .has_rival = std::ranges::count(snapshot.tags, "second-writer") > 0,
                       .job = value_in_tags(snapshot.tags, "job="),
                       .is_manual = std::ranges::count(snapshot.tags, "manual") > 0,
                       .final_backup = value_in_tags(snapshot.tags, "final="),
                       .whole_backups = values_in_tags(snapshot.tags, "whole=")});
  }
  std::ranges::stable_sort(backups, {}, &BackupSummary::sequence);
  if (annotate_) annotate_(backups);
  co_return backups;
}

Task<Result<BackupManifest>> BackupArchive::select(BackupSelection selection) {
  CO_TRY(const auto backups, co_await list());
  if (backups.empty()) co_return fail(Code::kNotFound, "there are no backups at " + target_.url + " yet");
  CO_TRY(const BackupSummary selected, select_backup(backups, selection));
  co_return co_await read_manifest(selected.id);
}

Task<Result<BackupManifest>> BackupArchive::read_manifest(std::string id) {
  Repository index = repository(kIndexRepository);
  const auto text = co_await index.read(id, index_path(kManifestFile), kMaxManifestBytes);
  if (!text) co_return fail(wrap("read backup " + id, text.error()));
  auto manifest = decode_json<BackupManifest>(*text);
  if (!manifest || manifest->format > BackupManifest::kVanishedItemsFormat)
    co_return fail(Code::kUnsupported, "backup " + id + " was written by a newer release: upgrade this node");
  manifest->id = std::move(id);
  // Releases before 0.15.0 write no IDs.
  for (BackupItem& item : manifest->items)
    if (item.id.empty())
      item.id = host_.sha256_hex(item.description() + item.node_id).substr(0, kItemIdLength);
  co_return manifest;
}

Task<Result<std::string>> BackupArchive::read_swarm(std::string id) {
  Repository index = repository(kIndexRepository);
  auto text = co_await index.read(id, index_path(kSwarmFile), kMaxSwarmStateBytes);
  if (!text) co_return fail(wrap("read the swarm's state from backup " + id, text.error()));
  text->erase(0, kSwarmFileHeader.size());
  co_return text;
}

Task<Result<std::string>> BackupArchive::add(BackupManifest manifest, std::string swarm) {
  if (std::ranges::any_of(manifest.items, &BackupItem::has_vanished))
    manifest.format = BackupManifest::kVanishedItemsFormat;
  int64_t size_bytes = 0;
  for (const BackupItem& item : manifest.items) size_bytes += item.copy.size_bytes;
  std::vector<std::string> tags = {manifest.gaps.empty() ? "complete" : "partial",
                                   fmt::format("started={}", manifest.time.time_since_epoch().count()),
                                   fmt::format("items={}", manifest.items.size()),
                                   fmt::format("bytes={}", size_bytes),
                                   fmt::format("sequence={}", manifest.sequence)};
  if (!manifest.other_writer.empty()) tags.emplace_back("second-writer");
  if (!jobs_.ids.empty()) tags.push_back("job=" + jobs_.ids.back());
  if (manifest.is_manual) tags.emplace_back("manual");
  if (!manifest.final_backup.empty()) tags.push_back("final=" + manifest.final_backup);
  for (const std::string& id : find_whole_backups(manifest)) tags.push_back("whole=" + id);
  std::map<std::string, std::string> files = {{kManifestFile, encode_json(manifest)}};
  if (files[kManifestFile].size() > kMaxManifestBytes)
    co_return fail(Code::kTooLarge,
                   "the records of the items and containers exceed 64 MiB: remove unused containers");
  if (manifest.has_swarm) files[kSwarmFile] = std::move(swarm.insert(0, kSwarmFileHeader));
  Repository index = repository(kIndexRepository);
  const auto added = co_await index.add_files(std::move(files), tags, writer_);
  if (!added) co_return fail(explain(added.error()));
  co_return added->snapshot.substr(0, kShortSnapshotIdLength);
}

}  // namespace panal
