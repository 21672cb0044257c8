/*
 * A whole worker for the work type shout, written from docs/reference/wire-protocol.md. It joins the peer whose address is the only argument, and answers texts in capitals.
 * It prints its peer id once it is connected, and ends when stdin ends.
 */
import { createHash, createHmac, randomBytes } from 'node:crypto'
import { fileURLToPath } from 'node:url'
import { generateKeyPair } from '@libp2p/crypto/keys'
import { gossipsub } from '@libp2p/gossipsub'
import { identify } from '@libp2p/identify'
import { noise } from '@libp2p/noise'
import { peerIdFromMultihash } from '@libp2p/peer-id'
import { RecordEnvelope } from '@libp2p/peer-record'
import { ping } from '@libp2p/ping'
import { tcp } from '@libp2p/tcp'
import { byteStream } from '@libp2p/utils'
import { yamux } from '@libp2p/yamux'
import { multiaddr } from '@multiformats/multiaddr'
import { createLibp2p } from 'libp2p'
import * as Digest from 'multiformats/hashes/digest'
import protobuf from 'protobufjs'

const TYPE = 'shout'
const MAX_FRAME = 131_072
const MAX_SHARED_CONTENT = 65_536
const MAX_PAYLOAD = 1_000_000
const FILES = '/grapevine/1/files'
const SLOTS = 4
const SLOT_TIME_MS = 3_000
const RESERVATION = randomBytes(6).readUIntBE(0, 6)

let free = SLOTS

/** No attempt may run twice. */
const accepted = new Set()

/** The large results that their requesters may fetch, by their ticket. */
const tickets = new Map()

const messages = new protobuf.Root()
messages.resolvePath = (_, path) => fileURLToPath(new URL('../../../../peer/src/main/proto/' + path, import.meta.url))
await messages.load(['bid', 'files', 'offer', 'receipt', 'work'].map((name) => `grapevine/v1/${name}.proto`))
const [BidFrame, FileRequest, Offer, Receipt, WorkFrame] = ['BidFrame', 'FileRequest', 'Offer', 'Receipt', 'WorkFrame'].map((name) => messages.lookupType('grapevine.v1.' + name))

const privateKey = await generateKeyPair('Ed25519')
const host = await createLibp2p({
  privateKey,
  addresses: { listen: ['/ip4/127.0.0.1/tcp/0'] },
  transports: [tcp()],
  connectionEncrypters: [noise()],
  streamMuxers: [yamux()],
  services: { identify: identify(), ping: ping(), pubsub: gossipsub() }
})
const self = host.peerId.toMultihash().bytes

const readBytes = async (bytes, count) => count === 0 ? new Uint8Array() : (await bytes.read({ bytes: count })).subarray()

async function read (bytes, type) {
  let length = 0
  for (let shift = 0, more = true; more; shift += 7) {
    const octet = (await readBytes(bytes, 1))[0]
    length += (octet & 127) * 2 ** shift
    more = octet > 127
    if (length > MAX_FRAME || shift > 14) throw new Error('the frame is too long')
  }
  return type.decode(await readBytes(bytes, length))
}

const write = (bytes, type, message) => bytes.write(type.encodeDelimited(type.fromObject(message)).finish())

const sha256 = (bytes) => createHash('sha256').update(bytes).digest()

/** The manifest of a body without files. */
function manifestOf (body) {
  const manifest = Buffer.concat([Buffer.alloc(8), sha256(''), Buffer.alloc(8), sha256(body), Buffer.alloc(8)])
  manifest.writeBigUInt64BE(BigInt(body.length), 40)
  return manifest
}

/** Fetches a payload without files, whose size and digest are those in its award. */
async function fetchPayload (requester, ticket, award) {
  const stream = await host.dialProtocol(requester, FILES)
  const bytes = byteStream(stream)
  await write(bytes, FileRequest, { ticket, blobs: [{ digest: award.payloadDigest }] })
  const body = await readBytes(bytes, Number(award.payloadSize))
  await stream.close()
  return body
}

async function serveResult (stream, { remotePeer }) {
  const bytes = byteStream(stream)
  const { ticket, blobs: [wanted] } = await read(bytes, FileRequest)
  const kept = tickets.get(Number(ticket))
  if (!kept?.requester.equals(remotePeer) || !sha256(kept.result).equals(wanted.digest)) throw new Error('the ticket is not for this blob')
  await bytes.write(kept.result.subarray(Number(wanted.offset)))
  await stream.close()
}

function isSampled (offer) {
  const wrap = (value) => BigInt.asUintN(64, value)
  let hash = 0xcbf29ce484222325n
  for (const octet of self) hash = wrap((hash ^ BigInt(octet)) * 0x100000001b3n)
  hash = wrap((hash ^ hash >> 33n) * 0xff51afd7ed558ccdn)
  hash = wrap((hash ^ hash >> 33n) * 0xc4ceb9fe1a85ec53n)
  hash ^= hash >> 33n
  return (Number(hash % 1_000_000n) + 1_000_000 - offer.sampleStart) % 1_000_000 < offer.sampleWidth
}

/** Answers an offer with the free slots. This worker has no attributes, so it meets no requirement. */
async function bid (offer) {
  const isNamed = offer.workers.length === 0 || offer.workers.some((worker) => Buffer.from(worker).equals(self))
  if (free === 0 || !isNamed || offer.requirements.length > 0 || !isSampled(offer)) return
  const stream = await host.dialProtocol(peerIdFromMultihash(Digest.decode(offer.requester)), '/grapevine/1/bid')
  const load = { running: SLOTS - free, slots: SLOTS }
  const slots = { reservation: RESERVATION, slots: free, validForMs: SLOT_TIME_MS, maxPayloadSize: MAX_PAYLOAD }
  await write(byteStream(stream), BidFrame, { bid: { offerId: offer.id, ...slots, load } })
  await stream.close()
}

async function receipt (award, requester, result, nanos) {
  const statement = {
    jobId: award.jobId,
    attempt: award.attempt,
    requester: requester.toMultihash().bytes,
    worker: self,
    resultDigest: createHmac('sha256', award.digestKey).update(sha256(result)).digest(),
    runTimeNs: nanos,
    payloadSize: Number(award.payloadSize),
    resultSize: result.length
  }
  const record = {
    domain: 'grapevine-receipt',
    codec: Buffer.from('/grapevine/1/receipt'),
    marshal: () => Receipt.encode(Receipt.fromObject(statement)).finish()
  }
  return (await RecordEnvelope.seal(record, privateKey)).marshal()
}

const attemptOf = (award) => Buffer.from(award.jobId).toString('hex') + award.attempt

function shout (input, mediaType) {
  const began = process.hrtime.bigint()
  const result = Buffer.from(Buffer.from(input).toString().toUpperCase())
  return { result, mediaType, nanos: Number(process.hrtime.bigint() - began) }
}

/** Serves the attempts on a stream until it ends. The work is so short that it needs no heartbeats. */
async function serve (stream, { remotePeer }) {
  const bytes = byteStream(stream)
  const send = (channel, message, receipts) => write(bytes, WorkFrame, { parts: [{ channel, ...message }], receipts })

  /** The awards that have a slot and wait for their payload, by their channel. */
  const awards = new Map()

  /** The tickets of the unacknowledged results, by their channel. */
  const issued = new Map()

  async function answer (channel, award) {
    const attempt = attemptOf(award)
    if (accepted.has(attempt)) {
      await send(channel, { decline: { reason: 'DECLINE_REASON_ALREADY_ENDED' } })
    } else if (Number(award.reservation) !== RESERVATION || Number(award.payloadSize) > MAX_PAYLOAD) {
      await send(channel, { decline: { reason: 'DECLINE_REASON_NO_BID' } })
    } else if (free === 0) {
      await send(channel, { decline: { reason: 'DECLINE_REASON_NO_CAPACITY' } })
    } else {
      free--
      accepted.add(attempt)
      awards.set(channel, award)
      await send(channel, { confirmation: {} })
    }
  }

  async function deliver (channel, award, done) {
    const { result, mediaType, nanos } = done
    const ticket = result.length > MAX_SHARED_CONTENT ? randomBytes(6).readUIntBE(0, 6) + 1 : 0
    const content = ticket ? manifestOf(result) : result
    if (ticket) {
      tickets.set(ticket, { result, requester: remotePeer })
      issued.set(channel, ticket)
    }
    await send(channel, { result: { mediaType, size: content.length, ticket, nextAwardMs: SLOT_TIME_MS } }, await receipt(award, remotePeer, result, nanos))
    if (content.length > 0) await bytes.write(content)
  }

  async function receive (part) {
    const channel = String(part.channel)
    const size = Number(part.payload?.size ?? 0)
    if (size > MAX_SHARED_CONTENT) throw new Error('the payload is too large')
    // The bytes follow the frame even if their award was declined.
    const content = await readBytes(bytes, size)
    const award = awards.get(channel)
    if (awards.delete(channel)) free++
    tickets.delete(issued.get(channel))
    issued.delete(channel)
    if (part.award) {
      await answer(channel, part.award)
    } else if (part.payload && award) {
      const isManifest = Number(part.payload.ticket) !== 0
      if (isManifest && Buffer.from(content).readBigUInt64BE(0) > 0) {
        return send(channel, { failure: { failure: { code: 'FAILURE_CODE_WORK_FAILED', detail: 'This worker takes no files.' } } })
      }
      const input = isManifest ? await fetchPayload(remotePeer, part.payload.ticket, award) : content
      if (!sha256(input).equals(award.payloadDigest)) throw new Error('the payload is not the one in the award')
      await deliver(channel, award, shout(input, part.payload.mediaType))
    }
  }

  try {
    while (true) {
      for (const part of (await read(bytes, WorkFrame)).parts) await receive(part)
    }
  } finally {
    free += awards.size
    issued.forEach((ticket) => tickets.delete(ticket))
  }
}

await host.handle('/grapevine/1/work', (stream, connection) => serve(stream, connection).catch((error) => stream.abort(error)))
await host.handle(FILES, (stream, connection) => serveResult(stream, connection).catch((error) => stream.abort(error)))
host.services.pubsub.addEventListener('message', ({ detail }) => {
  const offer = Offer.decode(detail.data)
  if (Buffer.from(offer.requester).equals(detail.from.toMultihash().bytes)) bid(offer).catch((error) => console.error(error))
})
host.services.pubsub.subscribe('/grapevine/1/offers/' + TYPE)
await host.dial(multiaddr(process.argv[2]))
console.log(host.peerId.toString())
process.stdin.resume().on('end', () => process.exit())
