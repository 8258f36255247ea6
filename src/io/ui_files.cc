#include "io/ui_files.h"

#include <zlib.h>

#include <algorithm>

namespace panal {

static Result<const UiFile*> find_ui_file(const std::string& name) {
  const auto file = std::ranges::find(ui_files(), name, &UiFile::name);
  if (file == ui_files().end()) return fail(Code::kNotFound, "the web UI has no file " + name);
  return &*file;
}

Result<std::string> read_ui_file(const std::string& name) {
  TRY(const UiFile* file, find_ui_file(name));
  std::string out(file->size_bytes, '\0');
  z_stream stream{};
  // Adding 16 to the window bits selects the gzip format.
  if (::inflateInit2(&stream, 16 + MAX_WBITS) != Z_OK)
    return fail(Code::kInternal, "failed to decompress " + name + ": out of memory");
  stream.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(file->compressed.data()));
  stream.avail_in = static_cast<uInt>(file->compressed.size());
  stream.next_out = reinterpret_cast<Bytef*>(out.data());
  stream.avail_out = static_cast<uInt>(out.size());
  const int status = ::inflate(&stream, Z_FINISH);
  ::inflateEnd(&stream);
  if (status != Z_STREAM_END)
    return fail(Code::kInternal,
                "failed to decompress " + name + ": the program is corrupt; reinstall Panal");
  return out;
}

Task<Result<>> send_ui_file(HttpExchange& http, std::string name) {
  CO_TRY(const UiFile* file, find_ui_file(name));
  const std::string etag = "\"" + std::string(file->etag) + "\"";
  http.add_header("ETag", etag);
  http.add_header("Vary", "Accept-Encoding");
  if (http.request().header("if-none-match").contains(etag)) {
    co_await http.reply(304, "");
    co_return Result<>{};
  }

  std::string body(file->compressed);
  if (http.request().header("accept-encoding").contains("gzip")) {
    http.add_header("Content-Encoding", "gzip");
  } else {
    CO_TRY(body, read_ui_file(name));
  }
  co_await http.reply(200, std::move(body), std::string(file->type));
  co_return Result<>{};
}

}  // namespace panal
