namespace Quorate.Load;

/// <summary>A small seeded random number generator (splitmix64). Each connection has its own.</summary>
internal struct Chance(ulong seed)
{
    private ulong _state = seed;

    /// <summary>Returns a uniformly distributed number that is at least 0 and less than the bound.</summary>
    public int Below(int bound) => (int)(((UInt128)Next() * (ulong)bound) >> 64);

    public ulong Next()
    {
        _state += 0x9E37_79B9_7F4A_7C15;
        var mixed = (_state ^ (_state >> 30)) * 0xBF58_476D_1CE4_E5B9;
        mixed = (mixed ^ (mixed >> 27)) * 0x94D0_49BB_1331_11EB;
        return mixed ^ (mixed >> 31);
    }
}
