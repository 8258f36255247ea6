#include "cli/build/session/content_store.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <memory>

#include "base/fd.h"
#include "base/json.h"
#include "base/text.h"
#include "buildkit.pb.h"
#include "client/client.h"
#include "sys/tls/sha256_digest.h"

namespace panal::cli {

namespace {

constexpr size_t kChunkSize = 1 << 20;
constexpr std::string_view kRefNameAnnotation = "org.opencontainers.image.ref.name";
constexpr const char* kInvalidRequest = "the builder sent an invalid blob request";

template <class M>
Task<Result<M>> read_request(RpcStream& stream) {
  CO_TRY(const auto message, co_await stream.read());
  M out;
  if (!message || !out.ParseFromString(*message)) co_return fail(Code::kInvalid, kInvalidRequest);
  co_return out;
}

// A blob that is being received. commit() renames it to its digest; otherwise the destructor removes it.
class PendingBlob {
 public:
  explicit PendingBlob(std::string path) : path_(std::move(path)) {}
  ~PendingBlob() {
    if (file_) ::unlink(path_.c_str());
  }
  Result<> append(const std::string& data) {
    if (!file_) file_ = Fd(::open(path_.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0644));
    if (!file_) return fail(sys_error(errno, "open", path_));
    hash_.add(data);
    size_ += static_cast<int64_t>(data.size());
    return write_all(file_.get(), data);
  }
  // Verifies the digest unless `expected` is empty, and returns it. `dir` must end with a slash.
  Result<std::string> commit(const std::string& dir, const std::string& expected) {
    // An empty blob has no file until this call creates it.
    TRYV(append(""));
    std::string digest = hash_.finish();
    if (!expected.empty() && digest != expected)
      return fail(Code::kInvalid, "digest mismatch: expected blob " + expected + ", but received " + digest);
    const std::string path = dir + digest.substr(digest.find(':') + 1);
    if (::rename(path_.c_str(), path.c_str()) != 0) return fail(sys_error(errno, "rename", path));
    file_.reset();
    return digest;
  }
  int64_t size() const { return size_; }

 private:
  std::string path_;
  Fd file_;
  Sha256Digest hash_;
  int64_t size_ = 0;
};

}  // namespace

Result<std::string> ContentStore::blob_path(const std::string& digest) const {
  const std::string name = digest.starts_with("sha256:") ? digest.substr(7) : "";
  if (name.size() != 64 || name.find_first_not_of("0123456789abcdef") != name.npos)
    return fail(Code::kInvalid, "invalid digest " + digest.substr(0, 128));
  return dir_ + "/blobs/sha256/" + name;
}

Task<Result<>> ContentStore::serve_info(RpcStream& stream) const {
  CO_TRY(const auto request, co_await read_request<buildkit::BlobName>(stream));
  CO_TRY(const std::string path, blob_path(request.digest()));
  struct stat info{};
  if (::stat(path.c_str(), &info) != 0) co_return fail(sys_error(errno, "stat", path));
  buildkit::BlobFound response;
  response.mutable_facts()->set_digest(request.digest());
  response.mutable_facts()->set_size(info.st_size);
  co_return co_await stream.write(response.SerializeAsString());
}

Task<Result<>> ContentStore::serve_read(RpcStream& stream) const {
  CO_TRY(const auto request, co_await read_request<buildkit::BlobRead>(stream));
  CO_TRY(const std::string path, blob_path(request.digest()));
  const Fd file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!file) co_return fail(sys_error(errno, "open", path));
  // A size of 0 requests the rest of the blob.
  int64_t offset = request.offset(), remaining = request.size() > 0 ? request.size() : INT64_MAX;
  std::string data(kChunkSize, '\0');
  while (remaining > 0) {
    const size_t max_bytes = std::min(data.size(), static_cast<size_t>(remaining));
    const ssize_t n = ::pread(file.get(), data.data(), max_bytes, offset);
    if (n < 0) co_return fail(sys_error(errno, "read", path));
    if (n == 0) break;
    buildkit::BlobChunk chunk;
    chunk.set_offset(offset);
    chunk.set_data(data.substr(0, static_cast<size_t>(n)));
    CO_TRYV(co_await stream.write(chunk.SerializeAsString()));
    offset += n;
    remaining -= n;
  }
  co_return Result<>{};
}

// Receives one blob from the builder, and acknowledges each message with the number of bytes received so far.
Task<Result<>> ContentStore::serve_write(RpcStream& stream) const {
  const std::string blobs_dir = dir_ + "/blobs/sha256/";
  CO_TRYV(make_dirs(blobs_dir, 0755));
  std::unique_ptr<PendingBlob> pending;
  for (;;) {
    CO_TRY(const auto message, co_await stream.read());
    if (!message) co_return Result<>{};
    buildkit::BlobWrite request;
    if (!request.ParseFromString(*message)) co_return fail(Code::kInvalid, kInvalidRequest);
    if (!pending) {
      // The first message starts a blob. After a conflict response, the builder skips this blob.
      const auto path = blob_path(request.expected());
      if (path && exists(*path))
        co_return fail(Code::kConflict, "content " + request.expected() + ": already exists");
      pending = std::make_unique<PendingBlob>(blobs_dir + ".new-" + sha256_hex(request.name()).substr(0, 16));
    }
    if (!request.data().empty()) {
      if (request.offset() != pending->size())
        co_return fail(Code::kInvalid, "failed to receive a blob from the builder: a chunk is missing");
      CO_TRYV(pending->append(request.data()));
    }
    buildkit::BlobWritten response;
    response.set_action(request.action());
    response.set_offset(pending->size());
    response.set_total(request.total());
    if (request.action() == buildkit::BlobWrite::COMMIT) {
      CO_TRY(const std::string digest, pending->commit(blobs_dir, request.expected()));
      response.set_digest(digest);
    }
    CO_TRYV(co_await stream.write(response.SerializeAsString()));
  }
}

static std::string get_tag(const Json& descriptor) {
  return string_at(descriptor, {"annotations", kRefNameAnnotation});
}

Result<std::string> ContentStore::resolve_tag(const std::string& tag) const {
  TRY(const std::string text, read_file(dir_ + "/index.json"));
  TRY(const Json index, parse_json(text));
  for (const auto& descriptor : array_at(index, {"manifests"}))
    if (get_tag(descriptor) == tag) return string_at(descriptor, {"digest"});
  return fail(Code::kNotFound, dir_ + " contains no manifest with the tag " + tag);
}

Result<> ContentStore::tag(const std::string& descriptor, const std::string& tag) const {
  TRY(Json entry, parse_json(descriptor));
  if (!entry.is_object()) return fail(Code::kInvalid, "the builder sent an invalid cache descriptor");
  entry.get_object()["annotations"] = JsonObject{{kRefNameAnnotation, tag}};
  JsonArray manifests{entry};
  // The other tags are kept. A missing or invalid index counts as empty.
  const auto text = read_file(dir_ + "/index.json");
  const auto old_index = text ? parse_json(*text) : Result<Json>(Json());
  if (old_index)
    for (const auto& other : array_at(*old_index, {"manifests"}))
      if (get_tag(other) != tag) manifests.push_back(other);
  const JsonObject index{{"schemaVersion", 2}, {"manifests", manifests}};
  TRYV(write_file_atomic(dir_ + "/index.json", dump(index), 0644));
  return write_file_atomic(dir_ + "/oci-layout", R"({"imageLayoutVersion":"1.0.0"})", 0644);
}

}  // namespace panal::cli
