// Keeps the log files of a container beyond its removal, as hard links in a directory named after its ID.
// It is valid while it has the file origin.json. Every function blocks.
#pragma once
#include "history/logs/log_files.h"

namespace panal::history {

class HeldLogs {
 public:
  HeldLogs(std::string directory, std::string boot_id)
      : directory_(std::move(directory)), boot_id_(std::move(boot_id)) {}

  std::string path(const LogOrigin& origin) const { return directory_ + "/" + origin.id; }
  // Does nothing if an interrupted removal has done it, and may then have deleted some of the files.
  Result<> hold(const LogOrigin& origin, const std::string& container_directory) const;
  // Also deletes what an interrupted hold() or release() has left.
  std::vector<LogOrigin> recover() const;
  bool has_all_files(const std::string& container_directory, const LogOrigin& origin) const;
  // Converts the last output of a json-file log. The container must be gone.
  Result<> complete(const LogOrigin& origin) const;
  void release(const LogOrigin& origin) const;

 private:
  const std::string directory_, boot_id_;
};

}  // namespace panal::history
