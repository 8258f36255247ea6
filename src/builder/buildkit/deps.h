// The components that the BuildKit server and its solves use. They outlive the server.
#pragma once
#include "builder/build.h"
#include "engine/images/push.h"
#include "io/rpc/grpc.h"

namespace panal {

struct BuildKitDeps {
  Loop& loop;
  Grpc& grpc;
  Builder& builder;
  Images& images;
  ImagePuller& pull;
  ImagePusher& push;
  Containers& containers;
  LayerStore& layers;
  RootfsFiles& files;
  std::string dir, boot_id;
  // Returns the addresses for "host-gateway" in --add-host. Clients read them from a label of the worker.
  std::function<std::vector<std::string>()> host_gateways;
  ListenLocal listen;
};

}  // namespace panal
