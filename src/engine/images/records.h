// Reads a table of image or layer records from the database.
#pragma once
#include <map>
#include <string>

#include "base/log.h"
#include "io/database.h"
#include "model/image_json.h"

namespace panal {

// An unreadable record does not prevent loading the others. Returns false if there was one.
template <class T>
Result<bool> load_image_records(
    Database& db, const char* table, std::map<std::string, T>& records,
    Result<T> (*decode)(std::string_view) = [](std::string_view json) { return decode_json<T>(json); }) {
  TRY(const auto rows, db.list(table));
  bool all_readable = true;
  for (const auto& [id, json] : rows) {
    if (auto record = decode(json)) {
      records[id] = std::move(*record);
      continue;
    }
    log::error("skipping an unreadable image or layer record", {{"id", id}});
    all_readable = false;
  }
  return all_readable;
}

}  // namespace panal
