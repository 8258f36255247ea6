#include "cli/build/session/content_store.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <memory>

#include "base/fd.h"
#include "base/json.h"
#include "base/text.h"
#include "client/client.h"
#include "client/sha256.h"
#include "kit.pb.h"

namespace panal::cli {

namespace {

constexpr size_t kPiece = 1 << 20;
constexpr std::string_view kNameOfTag = "org.opencontainers.image.ref.name";
constexpr const char* kNoRequest = "the builder sent an invalid blob request";

template <class M>
Task<Result<M>> next(RpcStream& stream) {
  CO_TRY(const auto message, co_await stream.read());
  M out;
  if (!message || !out.ParseFromString(*message)) co_return fail(Code::kInvalid, kNoRequest);
  co_return out;
}

/// A blob that is not whole yet; it gets its name with its last byte, or goes.
class Draft {
 public:
  explicit Draft(std::string path) : path_(std::move(path)) {}
  ~Draft() {
    if (file_) ::unlink(path_.c_str());
  }
  Result<> add(const std::string& data) {
    if (!file_) file_ = Fd(::open(path_.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0644));
    if (!file_) return fail(sys_error(errno, "open", path_));
    sum_.add(data);
    size_ += static_cast<int64_t>(data.size());
    return write_all(file_.get(), data);
  }
  Result<std::string> keep(const std::string& folder, const std::string& expected) {
    TRYV(add(""));
    const std::string digest = "sha256:" + sum_.end();
    if (!expected.empty() && digest != expected)
      return fail(Code::kInvalid, "digest mismatch: expected blob " + expected + ", but received " + digest);
    const std::string path = folder + digest.substr(digest.find(':') + 1);
    if (::rename(path_.c_str(), path.c_str()) != 0) return fail(sys_error(errno, "rename", path));
    file_.reset();
    return digest;
  }
  int64_t size() const { return size_; }

 private:
  std::string path_;
  Fd file_;
  Sha256 sum_;
  int64_t size_ = 0;
};

}  // namespace

Result<std::string> BlobFolder::path_of(const std::string& digest) const {
  const std::string name = digest.starts_with("sha256:") ? digest.substr(7) : "";
  if (name.size() != 64 || name.find_first_not_of("0123456789abcdef") != name.npos)
    return fail(Code::kInvalid, "invalid digest " + digest.substr(0, 128));
  return folder_ + "/blobs/sha256/" + name;
}

Task<Result<>> BlobFolder::find(RpcStream& stream) const {
  CO_TRY(const auto request, co_await next<kit::BlobName>(stream));
  CO_TRY(const std::string path, path_of(request.digest()));
  struct stat info{};
  if (::stat(path.c_str(), &info) != 0) co_return fail(sys_error(errno, "stat", path));
  kit::BlobFound found;
  found.mutable_facts()->set_digest(request.digest());
  found.mutable_facts()->set_size(info.st_size);
  co_return co_await stream.write(found.SerializeAsString());
}

Task<Result<>> BlobFolder::read(RpcStream& stream) const {
  CO_TRY(const auto request, co_await next<kit::BlobRead>(stream));
  CO_TRY(const std::string path, path_of(request.digest()));
  const Fd file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!file) co_return fail(sys_error(errno, "open", path));
  int64_t at = request.offset(), left = request.size() > 0 ? request.size() : INT64_MAX;
  std::string data(kPiece, '\0');
  while (left > 0) {
    const size_t most = std::min(data.size(), static_cast<size_t>(left));
    const ssize_t n = ::pread(file.get(), data.data(), most, at);
    if (n < 0) co_return fail(sys_error(errno, "read", path));
    if (n == 0) break;
    kit::BlobPiece piece;
    piece.set_offset(at);
    piece.set_data(data.substr(0, static_cast<size_t>(n)));
    CO_TRYV(co_await stream.write(piece.SerializeAsString()));
    at += n;
    left -= n;
  }
  co_return Result<>{};
}

// Each message is answered, with how much is there.
Task<Result<>> BlobFolder::write(RpcStream& stream) const {
  const std::string blobs = folder_ + "/blobs/sha256/";
  CO_TRYV(make_dirs(blobs, 0755));
  std::unique_ptr<Draft> draft;
  for (;;) {
    CO_TRY(const auto message, co_await stream.read());
    if (!message) co_return Result<>{};
    kit::BlobWrite wanted;
    if (!wanted.ParseFromString(*message)) co_return fail(Code::kInvalid, kNoRequest);
    if (!draft) {
      const auto path = path_of(wanted.expected());
      if (path && exists(*path))
        co_return fail(Code::kConflict, "content " + wanted.expected() + ": already exists");
      draft = std::make_unique<Draft>(blobs + ".new-" + sha256(wanted.name()).substr(0, 16));
    }
    if (!wanted.data().empty()) {
      if (wanted.offset() != draft->size())
        co_return fail(Code::kInvalid, "failed to receive a blob from the builder: a chunk is missing");
      CO_TRYV(draft->add(wanted.data()));
    }
    kit::BlobWritten done;
    done.set_action(wanted.action());
    done.set_offset(draft->size());
    done.set_total(wanted.total());
    if (wanted.action() == kit::BlobWrite::COMMIT) {
      CO_TRY(const std::string digest, draft->keep(blobs, wanted.expected()));
      done.set_digest(digest);
    }
    CO_TRYV(co_await stream.write(done.SerializeAsString()));
  }
}

// ---- the index

static std::string tag_of(const Json& descriptor) { return text_at(descriptor, {"annotations", kNameOfTag}); }

Result<std::string> BlobFolder::tagged(const std::string& tag) const {
  TRY(const std::string text, read_file(folder_ + "/index.json"));
  TRY(const Json index, parse_json(text));
  for (const auto& descriptor : array_at(index, {"manifests"}))
    if (tag_of(descriptor) == tag) return text_at(descriptor, {"digest"});
  return fail(Code::kNotFound, folder_ + " contains no manifest with the tag " + tag);
}

Result<> BlobFolder::tag(const std::string& descriptor, const std::string& tag) const {
  TRY(Json entry, parse_json(descriptor));
  if (!entry.is_object()) return fail(Code::kInvalid, "the builder sent an invalid cache descriptor");
  entry.get_object()["annotations"] = JsonObject{{kNameOfTag, tag}};
  JsonArray manifests{entry};
  const auto text = read_file(folder_ + "/index.json");
  const auto before = text ? parse_json(*text) : Result<Json>(Json());
  if (before)
    for (const auto& other : array_at(*before, {"manifests"}))
      if (tag_of(other) != tag) manifests.push_back(other);
  const JsonObject index{{"schemaVersion", 2}, {"manifests", manifests}};
  TRYV(write_file_atomic(folder_ + "/index.json", dump(index), 0644));
  return write_file_atomic(folder_ + "/oci-layout", R"({"imageLayoutVersion":"1.0.0"})", 0644);
}

}  // namespace panal::cli
