namespace Shared;

// Quorate.Mvcc compiles this file too, since it may not reference Quorate.Storage.

/// <summary>Locates a damaged byte in a block by comparing the block's actual CRC-32C with the expected one.</summary>
internal static class Crc32CErrors
{
    private const uint Polynomial = 0x82F6_3B78;

    /// <summary>Lists each change of a single byte that would explain a wrong checksum.</summary>
    /// <param name="length">The length of the block.</param>
    /// <param name="syndrome">Its actual CRC, exclusive-or the expected one.</param>
    public static List<(int Offset, byte Bits)> Find(int length, uint syndrome)
    {
        // A CRC is linear, so the syndrome is the CRC of the flipped bits alone. Run the CRC backwards, byte by byte:
        // at the damaged byte, the register holds only those bits.
        var errors = new List<(int, byte)>();
        for (var at = length - 1; at >= 0 && syndrome != 0; at--)
        {
            for (var bit = 0; bit < 8; bit++)
            {
                var carry = syndrome >> 31;
                syndrome = ((syndrome ^ (carry * Polynomial)) << 1) | carry;
            }

            if (syndrome <= byte.MaxValue)
            {
                errors.Add((at, (byte)syndrome));
            }
        }

        return errors;
    }
}
