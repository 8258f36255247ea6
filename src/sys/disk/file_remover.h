// Files that are not needed any more. One of 64 MB takes a disk its time: they go aside, one after the other,
// so that other writes come between, and in the order of coming, so that a crash leaves no gap.
#pragma once
#include <deque>

#include "io/durable_files.h"
#include "io/loop.h"

namespace panal {

class FileRemover {
 public:
  FileRemover(Loop& loop, std::shared_ptr<DurableFiles> files, std::string dir)
      : loop_(loop), files_(std::move(files)), dir_(std::move(dir)) {}

  /// A file of the folder. It goes once the folder is synced: what takes its place is sure to stay then.
  void add(std::string path);
  /// What is still there, at once and for good, the last first.
  Result<> finish();

 private:
  void remove_next();

  Loop& loop_;
  const std::shared_ptr<DurableFiles> files_;
  const std::string dir_;
  std::deque<std::string> paths_;
  bool busy_ = false;
  std::shared_ptr<char> alive_ = std::make_shared<char>();
};

}  // namespace panal
