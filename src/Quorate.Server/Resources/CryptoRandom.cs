using System.Runtime.InteropServices;
using System.Security.Cryptography;
using Quorate.Raft;

namespace Quorate.Server;

/// <summary>
/// Random numbers from the operating system, because directory ids and boot nonces must never repeat.
/// </summary>
public sealed class CryptoRandom : IRandomSource
{
    private readonly Lock _gate = new();

    // Random numbers are fetched in batches, because each system call takes microseconds and a follower draws a new
    // election timeout for every message from its leader.
    private readonly ulong[] _drawn = new ulong[64];
    private int _left;

    /// <inheritdoc/>
    public ulong Next()
    {
        lock (_gate)
        {
            if (_left == 0)
            {
                RandomNumberGenerator.Fill(MemoryMarshal.AsBytes(_drawn.AsSpan()));
                _left = _drawn.Length;
            }

            return _drawn[--_left];
        }
    }
}
