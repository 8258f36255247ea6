#include "sim/lifetimes/app.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <array>

#include "sim/lifetimes/workloads.h"

namespace panal::lifetime_sim {

std::set<std::string> App::list_used_files() const {
  std::set<std::string> files;
  for (const auto& [name, service] : services) {
    if (service.image.empty()) files.insert("src/Dockerfile");
    if (service.has_settings) files.insert(kSettingsFile);
    if (service.has_env_file) files.insert("common/app.env");
    if (service.conf == "./conf")
      files.insert("conf/site.conf");
    else if (service.conf == "./shared/app.conf")
      files.insert("common/app.conf");
    else if (!service.conf.empty())
      files.insert(service.conf.substr(2));
  }
  return files;
}

std::string Apps::draw_data(const std::string& service) {
  const std::array<std::string, 9> sources = {"",
                                              service + "-data",
                                              service + "-data",
                                              service + "-other",
                                              "./" + service + "-data",
                                              "./" + service + "-data",
                                              "./" + service + "-other",
                                              kSecondDisk + "/" + service + "-data",
                                              "~/" + service + "-data"};
  return random_.pick(sources);
}

std::string Apps::draw_conf() {
  const std::array<std::string, 5> sources = {"", "./app.conf", "./conf", "./shared/app.conf",
                                              fmt::format("./new{}.conf", ++last_number_)};
  return random_.pick(sources);
}

AppService Apps::draw_service(const std::string& name) {
  if (name == "db") return {.image = "db:1", .data = draw_data(name), .conf = draw_conf()};
  if (name == "worker") return {.image = "app:1", .conf = draw_conf(), .joins_db = random_.chance(0.6)};
  return {.image = random_.chance(0.25) ? "" : "app:latest",
          .data = random_.chance(0.5) ? draw_data(name) : "",
          .conf = draw_conf(),
          .port = random_.chance(0.4) ? 8080 : 0,
          .has_token = random_.chance(0.6),
          .has_settings = random_.chance(0.3),
          .has_env_file = random_.chance(0.2)};
}

App Apps::draw() {
  App app{.has_tools = random_.chance(0.15)};
  app.services["web"] = draw_service("web");
  if (random_.chance(0.7)) app.services["db"] = draw_service("db");
  if (app.services.contains("db") && random_.chance(0.2)) app.services["worker"] = draw_service("worker");
  return app;
}

std::string Apps::change(App& app) {
  auto& [name, service] =
      *std::next(app.services.begin(), static_cast<long>(random_.below(app.services.size())));
  AppService& web = app.services.at("web");
  if (web.image == "app:broken" || web.image == "app:missing") web.image = "app:latest";
  switch (random_.below(12)) {
    case 0:
    case 1:
      service.data = draw_data(name);
      return name + " has its data in '" + service.data + "'";
    case 2:
      service.conf = draw_conf();
      return name + " mounts '" + service.conf + "'";
    case 3:
    case 4: {
      const std::array databases = {"db:1", "db:2", "db:3"}, servers = {"app:1", "app:latest", "app:missing"};
      service.image = random_.pick(name == "db" ? databases : servers);
      if (name == "worker") service.image = "app:latest";
      return name + " has the image " + service.image;
    }
    case 5:
    case 6:
      service.setting = ++last_number_;
      web.image = "app:broken";
      return name + " has a new setting, and web a broken image";
    case 7:
      web.image = "app:broken";
      app.services["db"].image = "db:2";
      app.services["db"].conf = draw_conf();
      return "db converts its data, and web has a broken image";
    case 8:
      if (app.services.erase("worker") > 0) return "worker is removed";
      app.services["worker"] = draw_service("worker");
      app.services["worker"].joins_db &= app.services.contains("db");
      return "worker is added";
    case 9:
      web = draw_service("web");
      return "web is rewritten, with its data in '" + web.data + "'";
    default:
      service.setting = ++last_number_;
      return name + " has a new setting";
  }
}

static std::string write_service(const AppService& service) {
  std::vector<std::string> fields = {service.image.empty() ? "build: ./src"
                                                           : "image: '" + service.image + "'"};
  fields.push_back(fmt::format("environment: [SETTING={}, DATA={}{}]", service.setting, kLiteralPath,
                               service.has_token ? ", 'TOKEN=${TOKEN}'" : ""));
  std::vector<std::string> mounts;
  if (!service.data.empty()) mounts.push_back(service.data + ":/data");
  if (!service.conf.empty()) mounts.push_back(service.conf + ":/etc/" + name_of_file(service.conf) + ":ro");
  if (service.has_settings) mounts.push_back("./" + kSettingsFile + ":" + kSettingsTarget);
  if (!mounts.empty()) fields.push_back(fmt::format("volumes: ['{}']", fmt::join(mounts, "', '")));
  if (service.port != 0) fields.push_back(fmt::format("ports: ['{}:80']", service.port));
  if (service.has_env_file) fields.emplace_back("env_file: shared/app.env");
  if (service.joins_db) fields.emplace_back("network_mode: 'service:db'");
  return fmt::format("{{{}}}", fmt::join(fields, ", "));
}

std::string Apps::write(const App& app) {
  std::string text = fmt::format("# edit {}\nservices:\n", ++last_number_), volumes;
  for (const auto& [name, service] : app.services) {
    text += "  " + name + ": " + write_service(service) + "\n";
    if (service.data.starts_with(name)) volumes += "  " + service.data + ": {}\n";
  }
  if (app.has_tools) text += "  tools: {image: 'app:1', profiles: [tools]}\n";
  if (!volumes.empty()) text += "volumes:\n" + volumes;
  known_[text] = app;
  return text;
}

const App* Apps::read(const std::string& text) const {
  return known_.contains(text) ? &known_.at(text) : nullptr;
}

std::string Apps::write_file(const std::string& name) {
  if (name == "src/Dockerfile") return fmt::format("FROM app:1\nRUN build {}\n", ++last_number_);
  return fmt::format("{}={}\n", name == ".env" ? "TOKEN" : "VALUE", ++last_number_);
}

}  // namespace panal::lifetime_sim
