// Implements Database on SQLite, in WAL mode with synchronous=NORMAL. A daemon crash loses nothing. A power
// failure can lose the latest writes but cannot corrupt the database (sqlite.org/wal.html). One delayed sync
// covers a batch of writes, and a caller that needs durability can request it immediately.
#pragma once
#include <memory>

#include "io/database.h"
#include "io/loop.h"

namespace panal {

Result<std::unique_ptr<Database>> open_database(Loop& loop, const std::string& path);

}  // namespace panal
