// The engine components that builds use. They outlive every build.
#pragma once
#include "engine/containers/containers.h"
#include "engine/images/peers.h"
#include "engine/images/pull.h"
#include "io/git_client.h"

namespace panal {

struct BuildDeps {
  Loop& loop;
  Entropy& entropy;
  Containers& containers;
  Images& images;
  ImagePuller& pull;
  ImagePeers& peers;
  LayerStore& layers;
  RootfsFiles& files;
  HttpClient& http;
  GitClient& repositories;
  std::string dir;  // <data>/builds
};

}  // namespace panal
