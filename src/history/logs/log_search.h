// Finds the newest lines that match a query, in the logs of existing and of removed containers.
#pragma once
#include "history/logs/log_archive.h"

namespace panal::history {

// Sorts the newest first, and applies the limit and one on the bytes. Lines with the same time stay together,
// so that the last one's time can end the next query. Returns true if that has dropped any.
bool keep_newest(std::vector<FoundLine>& lines, int64_t limit);

struct OpenLog {
  LogOrigin origin;
  std::vector<OpenLogFile> files;
};

// Every function blocks. Nothing is read that is older than the lines which already fill the result.
class LogSearch {
 public:
  // `is_overdue` ends the search early, which the report then says.
  LogSearch(Query query, LinePattern pattern, std::function<bool()> is_overdue)
      : query_(std::move(query)), pattern_(std::move(pattern)), is_overdue_(std::move(is_overdue)) {}

  void search(OpenLog log, const std::string& temporary_directory);
  void search(std::vector<ChunkFile> chunks);
  void add_gap(const LogOrigin& origin, const Error& error);
  Report take_report() { return std::move(report_); }

 private:
  bool should_read(WallTime newest);
  Result<> search_files(OpenLog& log, const std::string& temporary_directory);
  Result<> search_chunk(const ChunkFile& chunk);
  void collect(const LogOrigin& origin, const std::vector<LineMatch>& matches,
               const std::vector<LineStamp>& stamps);

  const Query query_;
  const LinePattern pattern_;
  const std::function<bool()> is_overdue_;
  bool has_given_up_ = false;
  std::string text_;  // the memory for each chunk
  Report report_;
};

}  // namespace panal::history
