namespace Quorate.Server;

/// <summary>
/// A large buffer that its owner has given up, but can have back until the garbage collector frees it. Without this,
/// each large value would leave several times its size in garbage, faster than a small container can collect it.
/// </summary>
internal struct SpareBuffer
{
    private WeakReference<byte[]?>? _bytes;

    public void Keep(byte[] bytes) => (_bytes ??= new(null)).SetTarget(bytes);

    /// <summary>Returns the spare buffer if it has at least this length, and otherwise a new one.</summary>
    public readonly byte[] Take(int length)
    {
        if (_bytes is null || !_bytes.TryGetTarget(out var spare) || spare.Length < length)
        {
            return new byte[length];
        }

        _bytes.SetTarget(null);
        return spare;
    }
}
