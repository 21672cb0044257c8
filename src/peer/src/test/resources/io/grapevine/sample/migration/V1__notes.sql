CREATE TABLE notes (text ${bytes});
