return await Quorate.Checks.Commands.RunAsync(args);
