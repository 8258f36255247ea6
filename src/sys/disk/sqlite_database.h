// Database on SQLite: WAL, synchronous=NORMAL. A crash of the daemon loses nothing; a power cut can lose the
// last moments before it, never consistency (sqlite.org/wal.html). One sync for all writes of a moment
// follows them; who promises somebody that a row lasts asks for it at once, and waits.
#pragma once
#include <memory>

#include "io/database.h"
#include "io/loop.h"

namespace panal {

Result<std::unique_ptr<Database>> open_database(Loop& loop, const std::string& path);

}  // namespace panal
