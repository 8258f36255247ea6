#include "filetree/manifest.h"

#include <sys/random.h>

#include <algorithm>
#include <cerrno>

#include "base/text.h"

namespace panal {

static constexpr uint64_t kManifestVersion = 1;
// The types of records.
static constexpr char kManifestHeader = 'M', kManifestEntry = 'e', kManifestDigest = 'h', kManifestEnd = '.';

static std::unexpected<Error> damaged_manifest() {
  return fail(Code::kInternal, kRecordFileDamaged, "a manifest is damaged");
}

void write_digest(FieldWriter& fields, const ChunkDigest& digest) {
  fields.number(static_cast<uint64_t>(digest.index));
  fields.bytes({digest.hash.data(), digest.hash.size()});
}

ChunkDigest read_digest(FieldReader& fields) {
  ChunkDigest digest{.index = static_cast<int64_t>(fields.number(INT64_MAX))};
  const std::string_view hash = fields.bytes(digest.hash.size());
  if (hash.size() != digest.hash.size()) fields.reject();
  std::ranges::copy(hash, digest.hash.begin());
  return digest;
}

Result<ManifestWriter> ManifestWriter::create(int fd) {
  std::array<char, 16> random{};
  if (::getrandom(random.data(), random.size(), 0) < 0) return fail(sys_error(errno, "getrandom"));
  ManifestWriter writer(fd);
  writer.id_ = hex({random.data(), random.size()});
  FieldWriter fields;
  fields.number(kManifestVersion);
  fields.bytes(writer.id_);
  TRYV(writer.file_.write({kManifestHeader, fields.payload()}));
  return writer;
}

Result<> ManifestWriter::add(const FileEntry& entry) {
  // The first entry must be the root, whose path is "".
  if (last_path_ ? !path_precedes(*last_path_, entry.path) : !entry.path.empty())
    return fail(Code::kInvalid, "the entries of a manifest are out of order");
  last_path_ = entry.path;
  FieldWriter fields;
  write_entry(fields, entry);
  return file_.write({kManifestEntry, fields.payload()});
}

Result<> ManifestWriter::add(const ChunkDigest& digest) {
  FieldWriter fields;
  write_digest(fields, digest);
  return file_.write({kManifestDigest, fields.payload()});
}

Result<> ManifestWriter::finish() {
  TRYV(file_.write({kManifestEnd, {}}));
  return file_.flush();
}

Result<ManifestReader> ManifestReader::open(int fd) {
  ManifestReader reader(fd, 0);
  TRY(const Record header, reader.file_.next());
  FieldReader fields(header.payload);
  const uint64_t version = fields.number();
  reader.id_ = fields.bytes();
  if (header.type != kManifestHeader || version != kManifestVersion || !fields.is_complete())
    return damaged_manifest();
  return reader;
}

Result<Record> ManifestReader::peek() {
  if (peeked_type_ == 0) {
    peeked_offset_ = file_.offset();
    TRY(const Record record, file_.next());
    peeked_type_ = record.type;
    peeked_payload_ = record.payload;
  }
  return Record{peeked_type_, peeked_payload_};
}

Result<std::optional<FileEntry>> ManifestReader::next() {
  for (;;) {
    TRY(const Record record, peek());
    // The end record stays peeked, so later calls return nullopt too. Digests that the caller has not read
    // are skipped.
    if (record.type == kManifestEnd) return std::nullopt;
    peeked_type_ = 0;
    if (record.type == kManifestDigest) continue;
    FieldReader fields(record.payload);
    FileEntry entry = read_entry(fields);
    if (record.type != kManifestEntry || !fields.is_complete()) return damaged_manifest();
    entry_offset_ = peeked_offset_;
    return entry;
  }
}

Result<std::optional<ChunkDigest>> ManifestReader::next_digest() {
  TRY(const Record record, peek());
  if (record.type != kManifestDigest) return std::nullopt;
  peeked_type_ = 0;
  FieldReader fields(record.payload);
  const ChunkDigest digest = read_digest(fields);
  if (!fields.is_complete()) return damaged_manifest();
  return digest;
}

}  // namespace panal
