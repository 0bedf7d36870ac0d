using System.Net;
using System.Text;

namespace Quorate.Server.Tests.Joining;

/// <summary>Rejects <c>POST /join</c> a number of times, and then returns 200.</summary>
internal sealed class JoinTarget : IDisposable
{
    private readonly HttpListener _listener = new();
    private readonly List<string> _bodies = [];
    private readonly int _refusals;
    private readonly int _status;
    private readonly string _answer;
    private readonly Action _accepted;

    public JoinTarget(int refusals, int status, string answer, Action accepted)
    {
        _refusals = refusals;
        _status = status;
        _answer = answer;
        _accepted = accepted;
        Address = Ports.TakeAddress();
        _listener.Prefixes.Add($"http://{Address}/");
        _listener.Start();
        _ = ServeAsync();
    }

    /// <summary>The server's address.</summary>
    public string Address { get; }

    /// <summary>The requests received.</summary>
    public IReadOnlyList<string> Bodies
    {
        get
        {
            lock (_bodies)
            {
                return [.. _bodies];
            }
        }
    }

    public void Dispose() => _listener.Close();

    private async Task ServeAsync()
    {
        try
        {
            while (true)
            {
                await AnswerAsync(await _listener.GetContextAsync());
            }
        }
        catch (Exception e) when (e is HttpListenerException or ObjectDisposedException)
        {
            // The listener was closed at the end of the test.
        }
    }

    private async Task AnswerAsync(HttpListenerContext call)
    {
        using var reader = new StreamReader(call.Request.InputStream);
        var body = await reader.ReadToEndAsync();
        bool refuses;
        lock (_bodies)
        {
            refuses = _bodies.Count < _refusals;
            _bodies.Add(body);
        }

        if (refuses)
        {
            call.Response.StatusCode = _status;
            call.Response.OutputStream.Write(Encoding.UTF8.GetBytes(_answer));
        }
        else
        {
            _accepted();
        }

        call.Response.Close();
    }
}
