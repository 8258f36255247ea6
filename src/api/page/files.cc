#include "api/page/files.h"

#include <zlib.h>

#include <algorithm>

#include "api/page/page.h"

namespace panal {

Result<std::string> unpacked(const PageFile& file) {
  std::string out(file.size_bytes, '\0');
  z_stream stream{};
  if (::inflateInit2(&stream, 16 + MAX_WBITS) != Z_OK)
    return fail(Code::kInternal, "failed to decompress a web UI file: out of memory");
  stream.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(file.packed.data()));
  stream.avail_in = static_cast<uInt>(file.packed.size());
  stream.next_out = reinterpret_cast<Bytef*>(out.data());
  stream.avail_out = static_cast<uInt>(out.size());
  const int end = ::inflate(&stream, Z_FINISH);
  ::inflateEnd(&stream);
  if (end != Z_STREAM_END)
    return fail(Code::kInternal,
                "failed to decompress web UI file " + std::string(file.name) + ": the data is corrupt");
  return out;
}

static Task<Result<>> send_file(Call& call) {
  const auto file = std::ranges::find(page_files(), call.arg(), &PageFile::name);
  if (file == page_files().end()) co_return fail(Code::kNotFound, "web UI file " + call.arg() + " not found");
  const std::string tag = "\"" + std::string(file->tag) + "\"";
  call.http.add_header("ETag", tag);
  call.http.add_header("Vary", "Accept-Encoding");
  if (call.request().header("if-none-match").contains(tag)) {
    co_await call.http.reply(304, "");
    co_return Result<>{};
  }
  const bool packed = call.request().header("accept-encoding").contains("gzip");
  if (packed) call.http.add_header("Content-Encoding", "gzip");
  std::string body(file->packed);
  if (!packed) {
    CO_TRY(body, unpacked(*file));
  }
  co_await call.http.reply(200, std::move(body), std::string(file->type));
  co_return Result<>{};
}

void add_page_file_routes(Api& api) {
  api.route("GET", "/panal/page/{*}", [](Call& c) { return send_file(c); });
}

}  // namespace panal
