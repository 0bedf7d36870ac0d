namespace Quorate.Mvcc;

/// <summary>Specifies which stored versions of keys to include.</summary>
[Flags]
internal enum VersionSet
{
    /// <summary>The versions that etcd's API can read.</summary>
    Uncompacted = 1,

    /// <summary>The versions below the compact revision that a retention policy keeps.</summary>
    Retained = 2,

    All = Uncompacted | Retained,
}
