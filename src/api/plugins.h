// The built-in drivers, in the forms that `docker info` and `docker node inspect` list.
#pragma once
#include "base/json.h"

namespace panal {

inline JsonObject engine_plugins() {
  return {{"Volume", JsonArray{"local"}},
          {"Network", JsonArray{"bridge", "host", "ipvlan", "macvlan", "null", "overlay"}},
          {"Authorization", nullptr},
          {"Log", JsonArray{"fluentd", "gelf", "journald", "json-file", "local", "syslog"}}};
}

inline JsonArray node_plugins() {
  JsonArray out;
  for (const auto& [type, names] : engine_plugins())
    if (names.is_array())
      for (const Json& name : names.get_array()) out.push_back(JsonObject{{"Type", type}, {"Name", name}});
  return out;
}

}  // namespace panal
