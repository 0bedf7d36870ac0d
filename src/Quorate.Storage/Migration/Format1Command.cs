using System.Buffers.Binary;

namespace Quorate.Storage;

/// <summary>
/// Converts a command from version 1 to version 2 of docs/format/commands.md so that applying it has the same effect.
/// A pure function of the bytes: members migrate independently and must end up with identical entries.
/// </summary>
internal static class Format1Command
{
    private const byte Txn = 3;
    private const byte Compact = 4;
    private const byte Range = 7;
    private const int TxnDepthMax = 32;
    private const int TxnFixedBytes = 12;
    private const int CompareFixedBytes = 22;
    private const int OperationFixedBytes = 5;

    public static byte[] Convert(ReadOnlySpan<byte> command)
    {
        if (command is not [1, var kind, .. var body])
        {
            // The command is too short or its first byte is not version 1. Keep it invalid: a lone version byte becomes
            // a truncated version 2 command, and anything else is unchanged.
            return command is [1] ? [2] : command.ToArray();
        }

        // Version 2 adds a flags byte to the command header.
        byte[] converted = [2, kind, 0, .. body];
        var newBody = converted.AsSpan(3);
        if (kind == Compact && body.Length == sizeof(long)
            && BinaryPrimitives.ReadInt64LittleEndian(body) is <= 0 and var revision)
        {
            // "The current revision" is 0 in version 1 and long.MinValue in version 2. A negative revision fails in
            // version 1, so it becomes -1, which fails in version 2.
            BinaryPrimitives.WriteInt64LittleEndian(newBody, revision == 0 ? long.MinValue : -1);
        }
        else if (kind == Txn)
        {
            ClearNegativeRevisions(newBody, depth: 1);
        }

        return converted;
    }

    // Replaces negative revisions in a transaction's reads with 0. In format version 1, both mean "read the newest
    // data", but version 2 rejects negative revisions. A malformed transaction is converted only up to its first
    // invalid length field, and stays malformed.
    private static void ClearNegativeRevisions(Span<byte> txn, int depth)
    {
        if (txn.Length < TxnFixedBytes || depth > TxnDepthMax)
        {
            return;
        }

        // Skip the compares. Each has the lengths of its key, range end and value at offsets 10, 14 and 18.
        long at = TxnFixedBytes;
        for (var compares = U32(txn, 0); compares > 0 && at + CompareFixedBytes <= txn.Length; compares--)
        {
            at += CompareFixedBytes + U32(txn, at + 10) + U32(txn, at + 14) + U32(txn, at + 18);
        }

        // An operation is a kind byte, a length and a body. Bytes 3 to 10 of a read's body are its revision.
        while (at + OperationFixedBytes <= txn.Length && U32(txn, at + 1) <= txn.Length - at - OperationFixedBytes)
        {
            var kind = txn[(int)at];
            var body = txn.Slice((int)at + OperationFixedBytes, (int)U32(txn, at + 1));
            if (kind == Txn)
            {
                ClearNegativeRevisions(body, depth + 1);
            }
            else if (kind == Range && body.Length >= 11 && BinaryPrimitives.ReadInt64LittleEndian(body[3..]) < 0)
            {
                body[3..11].Clear();
            }

            at += OperationFixedBytes + body.Length;
        }
    }

    private static long U32(ReadOnlySpan<byte> bytes, long at) =>
        BinaryPrimitives.ReadUInt32LittleEndian(bytes[(int)at..]);
}
