// The files that belong to an SQLite database.
#pragma once
#include <array>

namespace panal {

// SQLite applies the files with these suffixes to whichever database has their name. They may have its latest
// commits, and they corrupt any other version of it, so a database must never be replaced without them.
inline constexpr std::array<const char*, 3> kSqliteLogSuffixes = {"-wal", "-shm", "-journal"};

}  // namespace panal
