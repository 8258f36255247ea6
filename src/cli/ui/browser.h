// Opens a browser that logs in to the web UI automatically. The login key is in a private HTML file that
// posts it, because a URL would appear in the browser history and the process list.
#pragma once
#include <string>

#include "base/result.h"

namespace panal::cli {

class BrowserLauncher {
 public:
  BrowserLauncher() = default;
  ~BrowserLauncher() { remove_login_file(); }
  BrowserLauncher(const BrowserLauncher&) = delete;

  // Whether a graphical session or $BROWSER is available.
  static bool can_open();
  // Writes the login file for the UI server at `address`, and opens it. It does not check that a browser
  // starts.
  Result<> open(const std::string& address, const std::string& key);
  // Call this once the key has been used or has expired.
  void remove_login_file();

 private:
  std::string path_;
};

}  // namespace panal::cli
