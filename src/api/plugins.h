// A node's drivers, in the forms that `docker info` and `docker node inspect` list.
#pragma once
#include <algorithm>

#include "base/json.h"

namespace panal {

// Returns the Plugins field of GET /info: the built-in drivers and the volume plugins, by type.
inline JsonObject engine_plugins(std::vector<std::string> volume_plugins) {
  volume_plugins.insert(volume_plugins.end(), {"local", "panal"});
  std::ranges::sort(volume_plugins);
  return {{"Volume", to_json(volume_plugins)},
          {"Network", JsonArray{"bridge", "host", "ipvlan", "macvlan", "null", "overlay"}},
          {"Authorization", nullptr},
          {"Log", JsonArray{"fluentd", "gelf", "journald", "json-file", "local", "syslog"}}};
}

// Returns the same drivers as a list of {"Type", "Name"} objects, as a node's description has them.
inline JsonArray node_plugins(const std::vector<std::string>& volume_plugins) {
  JsonArray out;
  for (const auto& [type, names] : engine_plugins(volume_plugins))
    if (names.is_array())
      for (const Json& name : names.get_array()) out.push_back(JsonObject{{"Type", type}, {"Name", name}});
  return out;
}

}  // namespace panal
