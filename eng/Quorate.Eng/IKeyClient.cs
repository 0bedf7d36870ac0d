namespace Quorate.Eng;

/// <summary>Puts and gets through one door, at the node whose URL is given, with the outcomes kept apart.</summary>
public interface IKeyClient : IAsyncDisposable
{
    /// <summary>For one of several callers: they take the doors in turn, so that a promise is seen at both.</summary>
    static IKeyClient For(int caller)
    {
        var timeout = TimeSpan.FromSeconds(15);
        return caller % 2 == 0 ? new GrpcKeyClient(timeout) : new Client(timeout);
    }

    Task<Outcome> PutAsync(string node, string key, string value);

    /// <summary>The value of a key, null if there is none. Throws when the node does not answer.</summary>
    Task<string?> GetAsync(string node, string key);
}
