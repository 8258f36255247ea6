// The Compose files that a simulated person writes. Each text is remembered with its meaning, so the checkers
// know what a file asks for without Panal's loader.
#pragma once
#include <map>
#include <set>

#include "sim/random.h"

namespace panal::lifetime_sim {

struct AppService {
  std::string image = {};  // empty: it is built from ./src
  std::string data = {};   // the source of /data, if it has one
  std::string conf = {};   // the source of a read-only mount, if it has one
  int setting = 0, port = 0;
  bool has_token = false;     // from a variable
  bool has_settings = false;  // a file that is mounted writable
  bool has_env_file = false;  // behind a link
  bool joins_db = false;      // It shares the network of the service `db`.
};

struct App {
  std::map<std::string, AppService> services = {};  // `tools` is in a profile, and is not among them.
  bool has_tools = false;

  // Returns the relative paths of the regular files that its services need.
  std::set<std::string> list_used_files() const;
};

// A value in each service's environment, which looks like a path in the project's first directory.
inline const std::string kLiteralPath = "/srv/shop/data";

class Apps {
 public:
  explicit Apps(sim::Random random) : random_(random) {}

  App draw();
  // Returns what it has changed.
  std::string change(App& app);
  std::string write(const App& app);
  // Returns null for any other text.
  const App* read(const std::string& text) const;
  // Returns a new content for one of the other files.
  std::string write_file(const std::string& name);

 private:
  AppService draw_service(const std::string& name);
  std::string draw_data(const std::string& service);
  std::string draw_conf();

  sim::Random random_;
  std::map<std::string, App> known_;
  int last_number_ = 0;
};

}  // namespace panal::lifetime_sim
