// The files of the web UI. cmake/page.py compiles page/built/ into the client and the daemon.
#pragma once
#include <cstddef>
#include <span>
#include <string>
#include <string_view>

#include "io/stream.h"

namespace panal {

struct PageFile {
  std::string_view name;        // relative to page/built/
  std::string_view type;        // for Content-Type
  std::string_view etag;        // a hash of the content, for ETag
  std::string_view compressed;  // compressed with gzip
  size_t size_bytes = 0;        // uncompressed
};
std::span<const PageFile> page_files();

/// The uncompressed content of a file.
Result<std::string> read_ui_file(const std::string& name);
/// Responds with a file, compressed if the client accepts that. Sends nothing if it fails.
Task<Result<>> send_ui_file(HttpExchange& http, std::string name);

}  // namespace panal
