namespace Quorate.Server;

/// <summary>
/// Who may make a call. Every operation declares one of these levels. While auth is off, only
/// <see cref="Admin"/>, <see cref="Setup"/> and <see cref="Join"/> restrict callers: see <see cref="AdminGuard"/>.
/// </summary>
internal enum Access
{
    /// <summary>Requires the root role, because the call changes the cluster or cannot be undone.</summary>
    Admin,

    /// <summary>Requires the root role, because the call sets up or shuts down a whole cluster.</summary>
    Setup,

    /// <summary>Like <see cref="Setup"/>, but also allows a node with a peer certificate.</summary>
    Join,

    /// <summary>Requires the root role, because the call reads across all keys. It changes nothing.</summary>
    Root,

    /// <summary>
    /// Requires a user with a <see cref="Privilege"/> for the keys or other objects in the request. The service layer
    /// checks it.
    /// </summary>
    Scoped,

    /// <summary>Anyone may open the stream. Each request on it needs <see cref="Scoped"/>.</summary>
    ScopedPerRequest,

    /// <summary>Requires an authenticated user, with any roles.</summary>
    User,

    /// <summary>Requires an authenticated user, or a node with a peer certificate.</summary>
    UserOrPeer,

    /// <summary>No credentials are needed, and none are checked.</summary>
    Anyone,
}
