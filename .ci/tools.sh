# The only place where the checks reach tools outside the repository. Most machines need none, and use their own Docker, helm and kind.
#
# A machine that cannot download those can provide scripts in the folder that CI_TOOLS names. Each is optional, and only root runs them.
#
#   docker                      starts a Docker engine
#   compose                     installs Docker Compose
#   helm FOLDER                 installs helm into the folder
#   llm                         starts model servers for src/test/system/models
#   kubernetes/{build,up,down}  build the programs of a cluster into $BIN, start the cluster, and stop it
tools=${CI_TOOLS:-../shared/tools}

has_tool() { is_root && [ -x "$tools/$1" ]; }

run_optional_tool() { if has_tool "$1"; then "$tools/$1" "${@:2}"; fi; }

start_engine() {
  run_optional_tool docker
  docker info >/dev/null
}

install_compose() { run_optional_tool compose; }

install_helm() { has helm || run_optional_tool helm "$HOME/.local/bin"; }

# SeaweedFS is the S3 server of the tests. Debian has no package of it, and GitHub's runners have conda in place of micromamba.
install_seaweedfs() {
  local installer folder=$HOME/.local/share/seaweedfs
  if has weed || ! installer=$(command -v micromamba || command -v conda); then return 0; fi
  "$installer" create -q -y -p "$folder" --override-channels -c conda-forge seaweedfs=4.18 &&
    mkdir -p "$HOME/.local/bin" && ln -sf "$folder/bin/weed" "$HOME/.local/bin/weed"
}

model_servers_program() { if has_tool llm; then echo "$tools/llm"; fi; }

can_start_cluster() { has_tool kubernetes/up || { has kind && has kubectl; }; }

# Starts a cluster of one node that has these images: start_cluster FOLDER_FOR_PROGRAMS IMAGE...
start_cluster() {
  local bin=$1
  shift
  if has_tool kubernetes/up; then
    KUBECONFIG=/var/lib/k8s/conf/kubeconfig
    { [ -f "$bin/images/coredns.tar" ] || BIN=$bin "$tools/kubernetes/build"; } && BIN=$bin "$tools/kubernetes/up" &&
      docker save "$@" | ctr -a /var/lib/k8s/run/containerd.sock -n k8s.io images import -
  else
    kind create cluster --name grapevine-nightly --wait 2m && kind load docker-image --name grapevine-nightly "$@"
  fi
}

stop_cluster() { if has_tool kubernetes/up; then "$tools/kubernetes/down"; else kind delete cluster --name grapevine-nightly; fi; }
