namespace Quorate.Mvcc;

/// <summary>Selects among the versions that a state holds.</summary>
[Flags]
internal enum VersionSet
{
    /// <summary>Those that etcd's API can read.</summary>
    Uncompacted = 1,

    /// <summary>Those that only a floor keeps.</summary>
    Retained = 2,

    All = Uncompacted | Retained,
}
