using System.Buffers.Binary;
using System.Security.Cryptography;
using Quorate.Mvcc;

namespace Quorate.Server.Services;

/// <summary>Hashes request ids of any length into the fixed-size fields of a command header.</summary>
internal static class RequestIds
{
    /// <summary>The command header for a request id; the default header if the id is empty.</summary>
    public static CommandHead HeadOf(ReadOnlySpan<byte> id)
    {
        if (id.IsEmpty)
        {
            return default;
        }

        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(id, hash);

        // Set the low bit, because session 0 means "no request id".
        return new CommandHead(
            Session: BinaryPrimitives.ReadUInt64LittleEndian(hash) | 1,
            Request: BinaryPrimitives.ReadUInt64LittleEndian(hash[sizeof(ulong)..]));
    }
}
