namespace Quorate.Storage;

/// <summary>A change of one byte that makes a block match its CRC-32C again.</summary>
/// <param name="Offset">The offset of the damaged byte in the block.</param>
/// <param name="Bits">The bits to flip in it.</param>
/// <param name="IsReliable">
/// Whether the probability of mistaking more extensive damage for such an error is at most 1 in 65,536.
/// </param>
internal readonly record struct CrcCorrection(int Offset, byte Bits, bool IsReliable)
{
    private const long ReliableCandidatesMax = 1 << 16;

    // The longest block in which a whole damaged byte is corrected. A longer block has so many candidate corrections
    // that a wrong one would too often match the CRC by chance.
    private const int ByteErrorLengthMax = 65 << 10;

    /// <summary>Finds one flipped bit or, in a small block, one damaged byte. Returns null if there is none.</summary>
    /// <param name="length">The length of the block.</param>
    /// <param name="syndrome">Its actual CRC, exclusive-or the expected one.</param>
    public static CrcCorrection? Find(int length, uint syndrome)
    {
        var errors = Crc32CErrors.Find(length, syndrome);
        if (errors.FindAll(static error => byte.IsPow2(error.Bits)) is [var flip])
        {
            return new CrcCorrection(flip.Offset, flip.Bits, 8L * length <= ReliableCandidatesMax);
        }

        return errors is [var only] && length <= ByteErrorLengthMax
            ? new CrcCorrection(only.Offset, only.Bits, 255L * length <= ReliableCandidatesMax)
            : null;
    }

    /// <summary>Corrects a block that ends with its CRC. Returns null if it is intact, or too damaged.</summary>
    /// <param name="block">The block.</param>
    /// <param name="crcStart">The state of the CRC before the block.</param>
    public static CrcCorrection? TryApply(Span<byte> block, uint crcStart)
    {
        // The CRC state after any intact block followed by its own CRC is this constant.
        const uint residue = 0xB798_B438;
        var correction = Find(block.Length, Crc32CLanes.Append(crcStart, block) ^ residue);
        correction?.Flip(block);
        return correction;
    }

    /// <summary>Applies the correction, or undoes it.</summary>
    public void Flip(Span<byte> block) => block[Offset] ^= Bits;
}
