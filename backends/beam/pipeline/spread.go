// This file chooses the keys of shards, so that Flink spreads the shards evenly over its tasks.
//
// Flink assigns keys to tasks by their hashes, which with few keys leaves tasks idle. So the key of a shard gets a suffix for which the hash
// is that of the wanted task. If a version of Beam or Flink hashes differently, the shards are still assigned correctly, but unevenly.

package pipeline

import (
	"encoding/binary"
	"math/bits"
	"strconv"
)

// keyOf returns a key for a shard that belongs to task number shard%tasks. The key is the shard's number, and may have a suffix after a dot.
func keyOf(shard, tasks int) string {
	key := strconv.Itoa(shard)
	for i := 0; tasks > 1 && taskOf(key, tasks) != shard%tasks; i++ {
		key = strconv.Itoa(shard) + "." + strconv.Itoa(i)
	}
	return key
}

// taskOf returns the task that gets a key of at most 14 bytes, in a job with as many key groups as tasks. Beam's runner takes the 128-bit
// MurmurHash3 of the key with its length in front. Flink takes the 32-bit MurmurHash3 of the lowest four bytes of that.
func taskOf(key string, tasks int) int {
	var block [16]byte
	block[0] = byte(len(key))
	n := uint64(1 + copy(block[1:], key))
	const c1, c2 = 0x87c37b91114253d5, 0x4cf5ad432745937f
	h1 := bits.RotateLeft64(binary.LittleEndian.Uint64(block[:])*c1, 31)*c2 ^ n
	h2 := bits.RotateLeft64(binary.LittleEndian.Uint64(block[8:])*c2, 33)*c1 ^ n
	mix := func(h uint64) uint64 {
		h = (h ^ h>>33) * 0xff51afd7ed558ccd
		h = (h ^ h>>33) * 0xc4ceb9fe1a85ec53
		return h ^ h>>33
	}
	h := uint32(mix(h1+h2) + mix(h1+2*h2))

	h = (bits.RotateLeft32(bits.RotateLeft32(h*0xcc9e2d51, 15)*0x1b873593, 13)*5 + 0xe6546b64) ^ 4
	h = (h ^ h>>16) * 0x85ebca6b
	h = (h ^ h>>13) * 0xc2b2ae35
	signed := int32(h ^ h>>16)
	return int(max(signed, -signed, 0)) % tasks
}
