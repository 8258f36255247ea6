// The item of a file that is mounted alone has none of the file's SQLite logs. They are beside it on the host
// or in its containers.
#pragma once
#include <span>

#include "model/backups.h"
#include "recovery/node/engine.h"

namespace panal {

// Returns the host path of a log that has one of the suffixes and is not empty, or an empty string.
Task<Result<std::string>> find_sqlite_log(const BackupEngine& engine, const BackupItem& item,
                                          std::string real_path, std::span<const char* const> suffixes);
// Returns the flaw of a copy of the item that is read now. It is empty unless the item is a file with a log.
Task<std::string> find_sqlite_flaw(const BackupEngine& engine, const BackupItem& item, std::string real_path);

}  // namespace panal
