#include "builder/buildkit/session/content_store.h"

#include "buildkit.pb.h"

namespace panal {

static constexpr size_t kMaxTextBytes = 8 << 20;  // for a manifest or an image config
static constexpr size_t kChunkBytes = 1 << 20;    // gRPC servers accept messages of up to 4 MB

Result<std::unique_ptr<RpcStream>> ClientContentStore::open_stream(const char* method) const {
  return session_->open(std::string("/containerd.services.content.v1.Content/") + method,
                        {{"buildkit-attachable-store-id", id_}});
}

Task<Result<>> ClientContentStore::write_blob(std::string digest, int64_t size_bytes, Source data) {
  CO_TRY(const auto stream, open_stream("Write"));
  buildkit::BlobWrite request;
  request.set_name("panal-" + digest);
  request.set_total(size_bytes);
  request.set_expected(digest);
  const auto send = [&]() -> Task<Result<buildkit::BlobWritten>> {
    CO_TRYV(co_await stream->write(request.SerializeAsString()));
    CO_TRY(const auto response, co_await stream->read());
    buildkit::BlobWritten written;
    if (!response || !written.ParseFromString(*response))
      co_return fail(Code::kInvalid, "the client did not accept blob " + digest);
    co_return written;
  };
  // The first request has no data. It only opens the write, or finds that the blob exists.
  const auto started = co_await send();  // an interrupted write restarts at offset 0
  // kConflict means that the store already has the blob.
  if (!started && started.error().code == Code::kConflict) co_return Result<>{};
  CO_TRYV(started);
  request.set_action(buildkit::BlobWrite::WRITE);
  int64_t offset = 0;
  for (;;) {
    CO_TRY(const std::string chunk, co_await data());
    if (chunk.empty()) break;
    for (size_t pos = 0; pos < chunk.size(); pos += kChunkBytes) {
      request.set_offset(offset);
      request.set_data(chunk.substr(pos, kChunkBytes));
      CO_TRYV(co_await send());
      offset += static_cast<int64_t>(request.data().size());
    }
  }
  request.set_action(buildkit::BlobWrite::COMMIT);
  request.set_offset(offset);
  request.clear_data();
  const auto committed = co_await send();
  if (!committed && committed.error().code != Code::kConflict) co_return std::unexpected(committed.error());
  stream->finish();
  co_return Result<>{};
}

Source ClientContentStore::read_blob(std::string digest) const {
  // The stream is opened on the first read, and all copies of the source share it.
  const auto stream = std::make_shared<std::unique_ptr<RpcStream>>();
  return [*this, stream, digest]() -> Task<Result<std::string>> {
    if (!*stream) {
      CO_TRY(*stream, open_stream("Read"));
      buildkit::BlobRead request;
      request.set_digest(digest);
      CO_TRYV(co_await (*stream)->write(request.SerializeAsString()));
      (*stream)->finish();
    }
    co_return co_await read_data_chunk<buildkit::BlobChunk>(**stream, "blob");
  };
}

Task<Result<std::string>> ClientContentStore::read_text(std::string digest) const {
  std::string out;
  const Source source = read_blob(digest);
  for (;;) {
    CO_TRY(const std::string chunk, co_await source());
    if (chunk.empty()) co_return out;
    out += chunk;
    if (out.size() > kMaxTextBytes)
      co_return fail(Code::kInvalid, "blob " + digest + " is too large to be a manifest or an image config");
  }
}

}  // namespace panal
