apiVersion: v2
name: grapevine
description: Coordinates work between libp2p peers by gossip; offers, bids, awards and outcomes, without a broker
type: application
version: 0.1.0
# The version of the service, which is also the default tag of the image.
appVersion: 0.1.0-SNAPSHOT
# Sidecars that stop after the peer need 1.29.
kubeVersion: ">=1.29.0-0"
keywords: [libp2p, gossipsub, jobs, coordination]
