#include "build/buildkit/session/content_store.h"

#include "kit.pb.h"

namespace panal {

static constexpr size_t kMostText = 8 << 20;  // of a manifest or configuration
static constexpr size_t kPiece = 1 << 20;     // gRPC's servers take messages of up to 4 MB

Result<std::unique_ptr<RpcStream>> KitContent::open(const char* method) const {
  return session_->open(std::string("/containerd.services.content.v1.Content/") + method,
                        {{"buildkit-attachable-store-id", id_}});
}

Task<Result<>> KitContent::put(std::string digest, int64_t size_bytes, Source data) {
  CO_TRY(const auto stream, open("Write"));
  kit::BlobWrite write;
  write.set_name("panal-" + digest);
  write.set_total(size_bytes);
  write.set_expected(digest);
  const auto send = [&]() -> Task<Result<kit::BlobWritten>> {
    CO_TRYV(co_await stream->write(write.SerializeAsString()));
    CO_TRY(const auto reply, co_await stream->read());
    kit::BlobWritten written;
    if (!reply || !written.ParseFromString(*reply))
      co_return fail(Code::kInvalid, "the client did not accept blob " + digest);
    co_return written;
  };
  const auto begun = co_await send();  // what was cut off before is written anew
  if (!begun && begun.error().code == Code::kConflict) co_return Result<>{};
  CO_TRYV(begun);
  write.set_action(kit::BlobWrite::WRITE);
  int64_t offset = 0;
  for (;;) {
    CO_TRY(const std::string chunk, co_await data());
    if (chunk.empty()) break;
    for (size_t at = 0; at < chunk.size(); at += kPiece) {
      write.set_offset(offset);
      write.set_data(chunk.substr(at, kPiece));
      CO_TRYV(co_await send());
      offset += static_cast<int64_t>(write.data().size());
    }
  }
  write.set_action(kit::BlobWrite::COMMIT);
  write.set_offset(offset);
  write.clear_data();
  const auto done = co_await send();
  if (!done && done.error().code != Code::kConflict) co_return std::unexpected(done.error());
  stream->finish();
  co_return Result<>{};
}

Source KitContent::get(std::string digest) const {
  const auto stream = std::make_shared<std::unique_ptr<RpcStream>>();
  return [*this, stream, digest]() -> Task<Result<std::string>> {
    if (!*stream) {
      CO_TRY(*stream, open("Read"));
      kit::BlobRead read;
      read.set_digest(digest);
      CO_TRYV(co_await (*stream)->write(read.SerializeAsString()));
      (*stream)->finish();
    }
    co_return co_await next_data<kit::BlobPiece>(**stream, "blob");
  };
}

Task<Result<std::string>> KitContent::text(std::string digest) const {
  std::string out;
  const Source source = get(digest);
  for (;;) {
    CO_TRY(const std::string piece, co_await source());
    if (piece.empty()) co_return out;
    out += piece;
    if (out.size() > kMostText)
      co_return fail(Code::kInvalid, "blob " + digest + " is too large to be a manifest or an image config");
  }
}

}  // namespace panal
