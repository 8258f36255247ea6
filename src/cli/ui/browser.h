// Opens a browser that has already entered: with a private file that posts the key by itself, since an
// address would stand in the history and in the list of processes.
#pragma once
#include <string>

#include "base/result.h"

namespace panal::cli {

class BrowserLauncher {
 public:
  BrowserLauncher() = default;
  ~BrowserLauncher() { remove_login_file(); }
  BrowserLauncher(const BrowserLauncher&) = delete;

  /// False where there is no screen to open it on.
  static bool can_open();
  Result<> open(const std::string& address, const std::string& key);
  /// Once the key has been used, or nobody will.
  void remove_login_file();

 private:
  std::string path_;
};

}  // namespace panal::cli
