// Streams an answer, has a tool called, and meets an error, with Anthropic's client for JavaScript.
import Anthropic from '@anthropic-ai/sdk';

const [baseURL, model, request] = process.argv.slice(2);
const client = new Anthropic({ baseURL, apiKey: 'unused', authToken: null });
const messages = [{ role: 'user', content: 'What is the capital of France?' }];

const text = await client.messages.stream({ model, messages, max_tokens: 20, temperature: 0 }).finalText();
const { content } = await client.messages.stream({ model, ...JSON.parse(request) }).finalMessage();
const error = await client.messages.create({ model: 'no-such-model', messages, max_tokens: 1 }).catch(failure => failure);
console.log(JSON.stringify({ text, content, error: error instanceof Anthropic.NotFoundError && error.error }));
